//! Generates the CRD from the type.

use kube::CustomResourceExt;
use my_module::app::App;

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/crds/example.org_apps.yaml");
    let crd = serde_saphyr::to_string(&App::crd())? + include_str!("../conversion.txt");
    Ok(std::fs::write(path, crd)?)
}
