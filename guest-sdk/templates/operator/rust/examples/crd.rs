//! Generates the CRD from the type.

use kube::CustomResourceExt;
use my_module::myobject::MyType;

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/crds/example.org_mykinds.yaml");
    let mut crd = MyType::crd();
    for version in &mut crd.spec.versions {
        let schema = version.schema.as_mut().and_then(|schema| schema.open_api_v3_schema.as_mut());
        if let Some(status) = schema.and_then(|schema| schema.properties.as_mut()?.get_mut("status")) {
            // Until the host reports, tools such as `helm install --wait` keep waiting.
            status.default = Some(serde_saphyr::from_str("observedGeneration: -1")?);
        }
    }
    let crd = serde_saphyr::to_string(&crd)? + include_str!("../conversion.txt");
    Ok(std::fs::write(path, crd)?)
}
