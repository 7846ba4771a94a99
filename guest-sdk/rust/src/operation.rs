//! The contents of an [`Operation`](crate::Operation) and of a [`ConfigKey`](crate::ConfigKey), for code that inspects requests, such as a
//! test. To create a request, use the builders of [`kubernetes`](crate::kubernetes) and the other modules.

#[doc(inline)]
pub use crate::bindings::configurator::handler::desired::{
    ConfigAppConfKey, ConfigResourceKey, ConfigTwoLayersKey,
};
#[doc(inline)]
pub use crate::bindings::configurator::handler::requests::{
    ConfigAppConfRequest, ConfigAppConfVerb, ConfigBasicRequest, ConfigBasicVerb, ConfigOperation,
    ConfigResourceRequest, ConfigTransaction, ConfigTwoLayersRequest, ConfigTwoLayersVerb,
    ConfigType, ConfigVerb, ExtensionRequest, HttpRequest, KubernetesResourceRequest,
    KubernetesVerb, PatchType, PropagationPolicy, Requests, SecretRequest, SecretVerb,
};
