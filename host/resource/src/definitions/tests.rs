//! Generates the definitions from the types. After you change a type or its doc comments, run this test with `UPDATE_EXPECT=1`.

use expect_test::expect_file;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::CustomResourceExt;
use serde_json::{Value, json};

use crate::command::Command;
use crate::flow::{ClusterFlow, Flow};
use crate::object_set::ObjectSet;
use crate::policy::ConfiguratorPolicy;
use crate::short_form::{KindSpec, LANGUAGES};
use crate::{ClusterConfigurator, Configurator};

#[test]
fn the_embedded_definitions_match_the_types() {
    let mut definitions = json!([
        Configurator::crd(),
        cluster_scoped::<Configurator, ClusterConfigurator>(),
        Flow::crd(),
        cluster_scoped::<Flow, ClusterFlow>(),
        Command::crd(),
        ConfiguratorPolicy::crd(),
        object_set(),
    ]);
    normalize_integers(&mut definitions);
    // Without a status, kstatus takes a new Configurator for healthy.
    for index in 0..2 {
        let schema = &mut definitions[index]["spec"]["versions"][0]["schema"]["openAPIV3Schema"];
        schema["properties"]["status"]["default"] =
            json!({"observedGeneration": configurator_core::unreported::GENERATION});
        add_short_form(&mut schema["properties"]["spec"]["properties"]);
    }
    expect_file!["generated.json"].assert_eq(&format!("{definitions:#}\n"));
}

/// Adds the fields that [`crate::short_form`] removes before the types see them.
fn add_short_form(fields: &mut Value) {
    let generator = schemars::generate::SchemaSettings::openapi3().into_generator();
    let mut kind = json!(generator.into_root_schema_for::<KindSpec>());
    kind.as_object_mut()
        .unwrap()
        .retain(|name, _| !matches!(&**name, "$schema" | "title"));
    let list = |description: &str| json!({"description": description, "type": "array", "maxItems": 256, "items": kind});
    fields["manages"] = list(
        "The kinds of the objects that the handler returns. This field, `patches` or `reads` selects the short form: the host calls `reconcile`, keeps \
         its set, follows its reads, prefers finalizers, and leaves the members when you delete the Configurator. An explicit field wins.",
    );
    fields["patches"] = list("The kinds that the handler reads and patches. See `manages`.");
    fields["reads"] = list("The kinds that the handler reads. See `manages`.");
    for pointer in ["/module", "/modules/additionalProperties"] {
        for language in LANGUAGES {
            let description =
                format!("Source code. Short for `source: {{language: {language}, inline: …}}`.");
            fields.pointer_mut(pointer).unwrap()["properties"][language] = json!({"description": description, "type": "string", "minLength": 1, "maxLength": 1_048_576});
        }
    }
    // A default that the server stores would count as an explicit field.
    for pointer in [
        "/cache/properties/dependencies",
        "/cache/properties/reads",
        "/deletion",
        "/deletion/properties/by",
        "/deletion/properties/sets",
    ] {
        let field = fields.pointer_mut(pointer).unwrap();
        field.as_object_mut().unwrap().remove("default").unwrap();
    }
}

/// Returns the definition of the cluster-scoped kind `C`, with the printer columns of the namespaced kind `N`.
fn cluster_scoped<N: CustomResourceExt, C: CustomResourceExt>() -> CustomResourceDefinition {
    let mut definition = C::crd();
    let columns = N::crd().spec.versions.into_iter();
    for (version, namespaced) in definition.spec.versions.iter_mut().zip(columns) {
        version.additional_printer_columns = namespaced.additional_printer_columns;
    }
    definition
}

/// Returns the definition of ObjectSet. It has no status subresource, because only the host writes an ObjectSet, and it writes spec and
/// status in one request.
fn object_set() -> CustomResourceDefinition {
    let mut definition = ObjectSet::crd();
    for version in &mut definition.spec.versions {
        version.subresources = None;
    }
    definition
}

/// Replaces unsigned integer formats with `int64`, because Kubernetes warns about formats that it does not know. The schema's minimum and
/// maximum exclude the values that do not fit the type.
fn normalize_integers(schema: &mut Value) {
    match schema {
        Value::Object(fields) => {
            // kube makes every optional size nullable, but a null must give way to the default.
            if fields.contains_key("x-kubernetes-int-or-string") && fields.contains_key("default") {
                fields.remove("nullable");
            }
            if fields.get("format") == Some(&json!("uint32")) {
                fields
                    .entry("maximum")
                    .or_insert(json!(f64::from(u32::MAX)));
            }
            if let Some(Value::String(format)) = fields.get_mut("format")
                && format.starts_with("uint")
            {
                "int64".clone_into(format);
            }
            fields.values_mut().for_each(normalize_integers);
        }
        Value::Array(items) => items.iter_mut().for_each(normalize_integers),
        _ => {}
    }
}
