# The rules for Helm hooks, as cases for the modules `manifests` and `chart`. The Application is apps/shop, with the revision "2".
#
# objects, live: the manifests and the cluster, by "KIND NAME". `hook` and `weight` are Helm's annotations, and `pod` adds to a Pod spec with
#   one container of the image `app`. Each Pod template has the label app=NAME. `stamp` is the revision in a Job's template.
# record: the data of the ConfigMap shop-helm-release, or `denied` if no rule allows it. spec: more fields of the Application.
# entries: each entry as "NAME OPTIONS <- DEPENDENCIES". `@` precedes a stamp, and `record` stands for that ConfigMap.
# warnings: the reasons of the Events.
# writes: the tasks that run, the other hooks that are kept current, and the Deployments. `|` separates the waves.
# chart: a deliberate difference of that module, and its reason. `entries` and `warnings` describe only `manifests`.

- name: an installation omits the tasks of upgrades
  objects: &chart
    - Job seed: {hook: pre-install}
    - Job backup: {hook: pre-upgrade}
    - Job migrate: {hook: "post-install, pre-upgrade"}
    - Job greet: {hook: post-install}
    - Deployment web: {}
  entries:
    - seed recreate create-only
    - migrate @2 recreate <- seed record web greet
    - greet recreate create-only <- seed record web
    - web <- seed record
    - record Install [Job.batch greet] adopt <- seed
  writes: seed | web | greet | migrate

- name: an installation stays one when its workloads exist
  objects: [Job backup: {hook: pre-upgrade}, Deployment web: {}]
  live: [Deployment web: {}]
  record: {revision: "2", event: Install}
  entries: [web <- record, "record Install [] adopt"]
  writes: web

- name: an upgrade stamps its tasks, keeps those of the installation, and still owes one that never started
  objects: *chart
  live: [Job seed: &done {status: {conditions: [{type: Complete, status: "True"}]}}, Job migrate: *done]
  record: {revision: "1", event: Install, postInstall: Job.batch greet}
  entries:
    - seed recreate create-only
    - backup @2 recreate
    - migrate @2 recreate <- backup
    - greet recreate create-only <- backup migrate web
    - web <- backup migrate
    - record Upgrade [Job.batch greet] adopt
  writes: backup | migrate | web | greet

- name: an upgrade starts no expired or renamed task of the installation, and rules may still name it
  objects: [Job seed: {hook: pre-install}, Job greet-2: {hook: post-install}, Deployment web: {}]
  record: {revision: "1", event: Install, postInstall: Job.batch greet-1}
  spec: {rules: [{match: {name: web}, dependsOn: [{kind: Job, name: seed}]}, {match: {name: seed}, timeoutSeconds: 9}]}
  entries: [web, "record Upgrade [] adopt"]
  writes: web
  chart: {writes: web | greet-2, because: "its record shows that the installation has not reached its post-install hooks"}

- name: a revision corrects the tasks of an unfinished installation
  objects: [Job migrate: {hook: &pre "pre-install,pre-upgrade"}, Job seed: {hook: pre-install}, Deployment web: {}]
  live: [Job migrate: {stamp: "1"}, Job seed: {}]
  entries: [migrate @2 recreate, seed recreate <- migrate, web <- migrate seed record, "record Install [] adopt <- migrate seed"]
  writes: migrate | web
  chart: {writes: migrate | seed | web, because: "it replaces a task that is not a member"}

- name: a takeover changes no task that has completed or may have expired
  objects:
    - Job seed: {hook: pre-install}
    - Job migrate: {hook: *pre}
    - Job notify: {hook: post-upgrade, spec: {ttlSecondsAfterFinished: 0}}
    - Deployment web: {}
  live: [Job migrate: *done, Deployment web: {}]
  entries: [migrate recreate, notify recreate <- migrate web, web <- migrate, "record Takeover [] adopt"]
  writes: web | notify
  chart: {writes: web, because: "a takeover runs no hook"}

- name: a restore, which omits completed tasks, changes no entry of a takeover
  objects: [Job migrate: {hook: *pre}, Deployment web: {}]
  record: {revision: "2", event: Takeover}
  entries: [migrate recreate, web <- migrate, "record Takeover [] adopt"]
  writes: migrate | web
  chart: {writes: web, because: "a takeover runs no hook"}

- name: hooks sort by weight, name and kind, and an invalid weight is zero
  objects:
    - ConfigMap ten: {hook: *pre, weight: "10"}
    - ConfigMap nine: {hook: *pre, weight: "+9"}
    - ConfigMap b: {hook: *pre}
    - ServiceAccount b: {hook: *pre, weight: heavy}
    - Role a: {hook: *pre}
    - Role minus: {hook: *pre, weight: "-1"}
  entries:
    - ten recreate <- minus a b b nine
    - nine recreate <- minus a b b
    - b recreate <- minus a b
    - b exists <- minus a
    - a recreate <- minus
    - minus recreate
  writes: minus | a | b | b | nine | ten

- name: the ordinary objects that a hook needs move ahead, and prove no earlier installation
  objects:
    - Job migrate: {hook: *pre, pod: {serviceAccountName: account, volumes: [persistentVolumeClaim: {claimName: data}]}}
    - ServiceAccount account: {}
    - RoleBinding binding: {roleRef: {kind: Role, name: role}, subjects: [{kind: ServiceAccount, name: account}]}
    - Role role: {}
    - PersistentVolumeClaim data: {}
    - Deployment db: {}
    - Service sql: &sql {spec: {selector: {app: db}}}
    - Deployment web: {}
  live: [Deployment db: {}]
  spec: {rules: [&needs-db {match: {name: migrate}, dependsOn: [{kind: Deployment, name: db}]}]}
  entries:
    - migrate @2 recreate <- account db
    - account
    - binding <- role
    - role
    - data
    - db
    - sql
    - web <- migrate account binding role db sql record
    - record Install [] adopt <- migrate account binding role db sql
  writes: db | migrate | web

- name: a post hook that a workload needs moves ahead
  objects: [Secret key: {hook: post-upgrade}, Deployment web: {pod: {imagePullSecrets: [name: key]}}]
  entries: [key recreate, web <- key]
  writes: key | web
  chart: {writes: web, because: "an installation creates no hook of upgrades, as in Helm"}

- name: a task calls the old version of a workload
  objects: &calls
    - Job migrate: {hook: *pre, pod: {initContainers: [env: [{name: DB, value: sql}]]}}
    - Service sql: *sql
    - Deployment db: {}
  live: [Deployment db: {}]
  record: &older {revision: "1", event: Install}
  spec: {addresses: {variables: [DB]}}
  entries: [migrate @2 recreate <- sql, sql, db <- migrate sql, "record Upgrade [] adopt"]
  writes: migrate | db

- name: a rule makes a task wait for the new version
  objects: *calls
  live: [Deployment db: {}]
  record: *older
  spec: {addresses: {variables: [DB]}, rules: [*needs-db]}
  entries: [migrate @2 recreate <- sql db, sql, db, "record Upgrade [] adopt"]
  writes: db | migrate

- name: a Pod must succeed, and runs once in a revision
  objects: [Pod check: {hook: "pre-upgrade,post-upgrade"}, Deployment web: {}]
  record: *older
  entries: [check @2 app recreate succeeded, web <- check, "record Upgrade [] adopt"]
  warnings: [HookSkipped]
  writes: check | web
  chart: {writes: check | web | check, because: "it runs a hook in each of its events"}

- name: a password of the installation and a claim survive, also under a rule without a kind
  objects: [Secret password: {hook: pre-install}, PersistentVolumeClaim data: {hook: *pre}]
  spec: {rules: [{match: {}, onExisting: Adopt}]}
  entries: [password recreate create-only, data exists adopt]
  writes: data
  chart: {writes: data | password, because: "it tells an installation from an upgrade without a task"}

- name: other hooks are skipped
  objects: [Pod test: {hook: test}, Job clean: {hook: "pre-delete,post-rollback"}, ConfigMap old: {hook: crd-install}]
  entries: [old]
  warnings: [HookSkipped]
  writes: old
  chart: {writes: "", because: Helm drops a hook with an unknown event}

- name: hooks keep their order without a rule for the record
  objects: [Job migrate: {hook: pre-upgrade}, Deployment web: {}]
  live: [Job migrate: *done, Deployment web: {}]
  record: denied
  entries: [migrate recreate, web <- migrate]
  warnings: [HooksUnrecorded]
  writes: web

- name: a rule lets a workload wait for a post hook
  objects: [Job seed: {hook: post-install}, Deployment web: {}, Deployment db: {}]
  spec: {rules: [{match: {name: web}, dependsOn: [{name: seed}]}]}
  entries: [seed recreate create-only <- record, web <- seed record, db <- record, "record Install [Job.batch seed] adopt"]
  writes: db seed | web
  chart: {writes: db | seed | web, because: the hook still waits for the other workloads}

- name: a hook for rollbacks never runs
  objects: [Job revert: {hook: pre-rollback}, Deployment web: {}]
  entries: [web]
  warnings: [HookSkipped]
  writes: web
  chart: {error: the pre-rollback hook Job.batch apps/revert is unsupported, because: only skipHooks omits a hook}
