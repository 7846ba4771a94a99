//! Generates the CRD from the type.

use kube::CustomResourceExt;
use my_module::app::App;

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/crds/example.org_apps.yaml");
    Ok(std::fs::write(path, serde_saphyr::to_string(&App::crd())?)?)
}
