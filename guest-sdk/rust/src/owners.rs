//! Owner references. Kubernetes deletes an object with its owner, which must be cluster-scoped or in the same namespace.

use serde::Serialize;
use serde_json::{Value, json};

use crate::HandlerError;
use crate::json::to_value;

/// Returns the item of `metadata.ownerReferences` that makes `owner` the controller of an object. It omits `blockOwnerDeletion`, which
/// needs a further permission on some clusters.
///
/// # Errors
/// Fails fatally if the owner lacks its API version, kind, name or uid.
pub fn reference(owner: &impl Serialize) -> Result<Value, HandlerError> {
    let owner = to_value(owner)?;
    let field = |path: &str| {
        let text = owner
            .pointer(&format!("/{}", path.replace('.', "/")))
            .and_then(Value::as_str);
        text.filter(|text| !text.is_empty()).ok_or_else(|| {
            HandlerError::fatal(format!("the owner has no `{path}`; pass the whole object"))
        })
    };
    Ok(json!({
        "apiVersion": field("apiVersion")?,
        "kind": field("kind")?,
        "name": field("metadata.name")?,
        "uid": field("metadata.uid")?,
        "controller": true,
    }))
}

/// Returns whether an owner reference of the object has the uid of `owner`.
pub fn is_owned_by(object: &impl Serialize, owner: &impl Serialize) -> bool {
    let [object, owner] = [to_value(object), to_value(owner)].map(Result::unwrap_or_default);
    let references = object
        .pointer("/metadata/ownerReferences")
        .and_then(Value::as_array);
    let uid = owner.pointer("/metadata/uid");
    uid.is_some() && references.is_some_and(|all| all.iter().any(|one| one.get("uid") == uid))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_owner_is_identified_by_its_uid() {
        let app = |uid: &str| json!({"apiVersion": "a/v1", "kind": "App", "metadata": {"name": "web", "uid": uid}});
        let owner = reference(&app("1")).unwrap();
        assert_eq!(
            owner,
            json!({"apiVersion": "a/v1", "kind": "App", "name": "web", "uid": "1", "controller": true})
        );
        let child = json!({"metadata": {"ownerReferences": [owner]}});
        assert!(is_owned_by(&child, &app("1")));
        assert!(!is_owned_by(&child, &app("2")));
        assert!(
            reference(&app(""))
                .unwrap_err()
                .message
                .contains("`metadata.uid`")
        );
    }
}
