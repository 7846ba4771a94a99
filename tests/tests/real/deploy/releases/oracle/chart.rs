//! Draws a small chart, and a user's history with it.

use std::fmt::Write as _;

use crate::everyday::promises::dice::Dice;

/// The values that Helm makes anew in each render.
const VARYING: [&str; 2] = [r#"now | date "150405.000""#, "randAlphaNum 12"];
const STEADY: [&str; 5] = [
    r#""fixed""#,
    ".Values.tag",
    ".Release.IsInstall",
    ".Release.Revision",
    r#"(lookup "v1" "ConfigMap" .Release.Namespace "facts").data.fact"#,
];
const EVENTS: [&str; 6] = [
    "pre-install",
    "post-install",
    "pre-upgrade",
    "post-upgrade",
    "pre-delete",
    "post-delete",
];
const POLICIES: [&str; 7] = [
    "",
    "",
    "before-hook-creation",
    "before-hook-creation,hook-succeeded",
    "before-hook-creation,hook-failed",
    "hook-succeeded,hook-failed",
    "hook-succeeded",
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    Job,
    Pod,
    Run,
    Service,
    Secret,
    ConfigMap,
    PersistentVolumeClaim,
}

pub const KINDS: [(&str, Kind); 7] = [
    ("batch/v1", Kind::Job),
    ("v1", Kind::Pod),
    ("example.org/v1", Kind::Run),
    ("v1", Kind::Service),
    ("v1", Kind::Secret),
    ("v1", Kind::ConfigMap),
    ("v1", Kind::PersistentVolumeClaim),
];

#[derive(Debug, Clone)]
pub struct Object {
    pub kind: Kind,
    /// The name, without a random suffix.
    pub name: String,
    has_suffix: bool,
    value: &'static str,
    events: Vec<&'static str>,
    weight: i8,
    policy: &'static str,
    condition: &'static str,
    pub is_kept: bool,
    /// True for a Job with a time to live, and for a Run with a finalizer.
    expires: bool,
}

impl Object {
    pub const fn is_hook(&self) -> bool {
        !self.events.is_empty()
    }

    pub const fn is_task(&self) -> bool {
        matches!(self.kind, Kind::Job | Kind::Pod)
    }

    /// Returns whether the creation of the object does something.
    pub const fn acts(&self) -> bool {
        self.is_task() || matches!(self.kind, Kind::Run | Kind::Service)
    }

    pub const fn may_leave_data(&self) -> bool {
        matches!(self.kind, Kind::Run | Kind::PersistentVolumeClaim)
    }

    pub fn varies(&self) -> bool {
        VARYING.contains(&self.value)
    }

    pub fn goes_after_success(&self) -> bool {
        self.policy.contains("hook-succeeded")
    }

    /// Helm cannot run a task again that has failed and stayed.
    fn may_fail_in(&self, event: &str) -> bool {
        self.is_task()
            && self.policy != "hook-succeeded"
            && self.events.iter().any(|own| own.ends_with(event))
    }

    fn draw(dice: &Dice, number: usize, is_hook: bool) -> Self {
        use Kind::{ConfigMap, Job, PersistentVolumeClaim, Pod, Run, Secret, Service};
        let kind = match is_hook {
            true => dice.pick(&[
                Job,
                Job,
                Job,
                Pod,
                Run,
                Run,
                Run,
                Service,
                Secret,
                ConfigMap,
                PersistentVolumeClaim,
            ]),
            false => dice.pick(&[Job, Job, Run, Secret]),
        };
        let mut events = Vec::from_iter(EVENTS.into_iter().filter(|_| is_hook && dice.one_in(3)));
        if is_hook && events.is_empty() {
            events.push(dice.pick(&EVENTS));
        }
        let may_have_suffix =
            (kind == Job || kind == Run && is_hook) && !events.concat().contains("delete");
        Self {
            kind,
            name: format!("{}{number}", if is_hook { "hook" } else { "plain" }),
            has_suffix: may_have_suffix && dice.one_in(4),
            value: match dice.one_in(2) {
                true => dice.pick(&VARYING),
                false => dice.pick(&STEADY),
            },
            events,
            weight: dice.pick(&[0, 0, -5, 5]),
            policy: match kind == Run && dice.one_in(6) {
                true => "hook-failed",
                false => dice.pick(&POLICIES),
            },
            condition: match is_hook {
                true => "true",
                false => dice.pick(&["true", "true", ".Release.IsInstall", ".Release.IsUpgrade"]),
            },
            is_kept: !is_hook && kind != Job && dice.one_in(3),
            expires: dice.one_in(2),
        }
    }

    fn template(&self) -> String {
        let Self {
            kind,
            name,
            value,
            weight,
            policy,
            condition,
            ..
        } = self;
        let api_version = KINDS.iter().find(|(_, other)| other == kind).unwrap().0;
        let suffix = if self.has_suffix {
            "-{{ randAlpha 8 | lower }}"
        } else {
            ""
        };
        let value = format!("value: {{{{ {value} | quote }}}}");
        let mut annotations = vec![format!("drawn: {name}")];
        if self.is_hook() {
            annotations.push(format!(
                "helm.sh/hook: '{}', helm.sh/hook-weight: '{weight}'",
                self.events.join(",")
            ));
            annotations.extend(
                (!policy.is_empty()).then(|| format!("helm.sh/hook-delete-policy: '{policy}'")),
            );
        }
        annotations.extend(
            self.is_kept
                .then(|| "helm.sh/resource-policy: keep".to_owned()),
        );
        annotations
            .extend((!matches!(kind, Kind::Secret | Kind::ConfigMap)).then(|| value.clone()));
        let pod = "{restartPolicy: Never, containers: [{name: main, image: main}]}";
        // The witness removes it a moment after the deletion.
        let finalizers = if *kind == Kind::Run && self.expires {
            "example.org/slow"
        } else {
            ""
        };
        let expiry = if self.expires {
            "ttlSecondsAfterFinished: 3600, "
        } else {
            ""
        };
        let body = match kind {
            Kind::Job => {
                format!("spec: {{{expiry}managedBy: example.org/test, template: {{spec: {pod}}}}}")
            }
            Kind::Pod => format!("spec: {pod}"),
            Kind::Run => "spec: {}".to_owned(),
            Kind::Service => "spec: {clusterIP: None}".to_owned(),
            Kind::Secret => format!("stringData: {{{value} }}"),
            Kind::ConfigMap => format!("data: {{{value} }}"),
            Kind::PersistentVolumeClaim => {
                "spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}"
                    .to_owned()
            }
        };
        // The label keeps the scheduler of the scene from a Pod.
        format!(
            "{{{{ if {condition} }}}}\n---\napiVersion: {api_version}\nkind: {kind:?}\nmetadata:\n  name: {name}{suffix}\n  finalizers: [{finalizers}]\n  labels: {{job-name: none}}\n  annotations: {{ {} }}\n{body}\n{{{{ end }}}}\n",
            annotations.join(", ")
        )
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Step {
    /// The name is that of a hook that fails.
    Install(Option<String>),
    Upgrade(Option<String>),
    /// Removes the finished objects of this name, as a person or their time to live does.
    Remove(String),
    /// The host takes over from Helm. The reference stays with Helm.
    MoveIn,
    Uninstall,
}

pub struct Case {
    pub seed: u64,
    pub objects: Vec<Object>,
    pub steps: Vec<Step>,
}

impl Case {
    pub fn draw(seed: u64) -> Self {
        let dice = Dice::new(seed);
        let objects = Vec::from_iter((0..6).map(|number| Object::draw(&dice, number, number < 4)));
        let one_of = |is_fit: &dyn Fn(&Object) -> bool| {
            let all = Vec::from_iter(objects.iter().filter(|object| is_fit(object)));
            (!all.is_empty()).then(|| dice.pick(&all).name.clone())
        };
        let failing =
            |event: &str| one_of(&|object| object.may_fail_in(event)).filter(|_| dice.one_in(4));
        let (mut steps, mut moves_in) = (Vec::new(), dice.one_in(2));
        while steps.len() < 7 || moves_in {
            steps.push(match steps.last() {
                None | Some(Step::Uninstall) => Step::Install(failing("install")),
                // The guide has a row for an installation that fails.
                Some(Step::Install(Some(_))) => Step::Uninstall,
                Some(Step::Upgrade(Some(_))) if dice.one_in(4) => Step::Uninstall,
                Some(Step::Upgrade(Some(_))) => Step::Upgrade(None),
                _ if moves_in && dice.one_in(2) => {
                    moves_in = false;
                    Step::MoveIn
                }
                _ => match (
                    dice.below(6),
                    one_of(&|object| object.is_task() || object.acts() && object.is_hook()),
                ) {
                    (0, _) => Step::Uninstall,
                    (1 | 2, Some(name)) => Step::Remove(name),
                    _ => Step::Upgrade(failing("upgrade")),
                },
            });
        }
        steps.extend((steps.last() != Some(&Step::Uninstall)).then_some(Step::Uninstall));
        Self {
            seed,
            objects,
            steps,
        }
    }

    /// Returns a template that renders only for this case.
    pub fn template(&self) -> String {
        let mut text = format!("{{{{ if eq .Values.case \"{}\" }}}}\n", self.seed);
        text += "{apiVersion: v1, kind: ConfigMap, metadata: {name: settings, annotations: {drawn: settings}}, data: {value: {{ .Values.tag | quote }} }}\n";
        for object in &self.objects {
            write!(text, "{}", object.template()).unwrap();
        }
        text + "{{ end }}\n"
    }
}
