//! The rights that a node needs, and the rules that give those which it lacks.

use futures_util::future::try_join_all;
use k8s_openapi::api::authorization::v1::{
    ResourceAttributes, SelfSubjectAccessReview, SelfSubjectAccessReviewSpec,
};

use super::Shared;
use super::connection::CallError;
use crate::kubernetes::KubernetesError;

/// One rule of a Role.
#[derive(Debug, Clone, Copy)]
struct Rule<'a> {
    group: &'static str,
    resource: &'static str,
    name: Option<&'a str>,
    verbs: &'static [&'static str],
}

impl Rule<'_> {
    /// The rule on one line, so that it survives any format of logs.
    fn to_yaml(self) -> String {
        let Self { group, resource, name, verbs } = self;
        let name = name.map(|name| format!("resourceNames: [{name}], ")).unwrap_or_default();
        let verbs = verbs.join(", ");
        format!("{{apiGroups: ['{group}'], resources: [{resource}], {name}verbs: [{verbs}]}}")
    }
}

impl Shared {
    fn rules(&self) -> Vec<Rule<'_>> {
        let rule = |group, resource, name, verbs| Rule { group, resource, name, verbs };
        let mut rules = Vec::new();
        if let Some((service, _)) = &self.needs.peers {
            rules.push(rule("", "services", Some(service.as_str()), &["get"]));
            rules.push(rule("", "pods", None, &["list", "watch"]));
        }
        if let Some(name) = &self.needs.lease {
            rules.push(rule(
                "coordination.k8s.io",
                "leases",
                Some(name),
                &["get", "update", "create"],
            ));
        }
        for name in &self.needs.secrets {
            rules.push(rule("", "secrets", Some(name), &["get", "update"]));
        }
        rules
    }

    /// Asks the server for each right, so that one error names all that are missing.
    pub(super) async fn check_rights(&self) -> Result<(), CallError> {
        let checks = self.rules().into_iter().map(|rule| async move {
            for verb in rule.verbs {
                if !self.may(rule, verb).await? {
                    return Ok::<_, CallError>(Some(rule.to_yaml()));
                }
            }
            Ok(None)
        });
        let missing: Vec<String> = try_join_all(checks).await?.into_iter().flatten().collect();
        if missing.is_empty() {
            return Ok(());
        }
        let namespace = self.connection.namespace.clone();
        let rules = missing.join(", ");
        Err(KubernetesError::MissingRights { namespace, rules: format!("[{rules}]") }.into())
    }

    async fn may(&self, rule: Rule<'_>, verb: &str) -> Result<bool, CallError> {
        let attributes = ResourceAttributes {
            namespace: Some(self.connection.namespace.clone()),
            group: Some(rule.group.to_owned()),
            resource: Some(rule.resource.to_owned()),
            name: rule.name.map(str::to_owned),
            verb: Some(verb.to_owned()),
            ..ResourceAttributes::default()
        };
        let spec = SelfSubjectAccessReviewSpec {
            resource_attributes: Some(attributes),
            non_resource_attributes: None,
        };
        let review = SelfSubjectAccessReview { spec, ..SelfSubjectAccessReview::default() };
        let reviewed = self.connection.all_in_cluster::<SelfSubjectAccessReview>().create(&review);
        Ok(reviewed.await?.status.is_some_and(|status| status.allowed))
    }

    /// The text of an error. A right may have been taken away since the start.
    pub(super) async fn explain(&self, error: CallError) -> String {
        if error.code() == Some(403)
            && let Err(CallError::Setup(missing)) = Box::pin(self.check_rights()).await
        {
            return missing.to_string();
        }
        error.to_string()
    }
}
