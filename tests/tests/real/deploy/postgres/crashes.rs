//! Kills the host while the container holds a rotation at a chosen point.

use std::fs;

use anyhow::Result;

use super::scene::{Login, Scene};
use super::{SUPERUSER, WEB};

const SECRETS: [&str; 2] = [SUPERUSER, WEB];

// These scripts run in place of `psql`.
const NEVER_STARTED: &str = "bin/pause; exit 1";
const UNANSWERED: &str = "bin/pause; exit 1 # query";
const UNCOMMITTED: &str = r#"sed 's|^COMMIT;|\\! bin/pause\n\\quit|' | "$real" "$@""#;
const COMMITTED: &str = r#""$real" "$@" && bin/pause"#;
const LATE: &str = r#"bin/pause; "$real" "$@""#;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn secrets_and_server_agree_after_a_kill_at_each_point_of_a_rotation() -> Result<()> {
    let mut scene = Scene::start().await?;
    for hook in [NEVER_STARTED, UNCOMMITTED, COMMITTED] {
        let staged = rotate_until(&mut scene, hook)?;
        scene.kill_host();
        resume(&scene)?;
        for login in &staged {
            let accepted =
                [&login.password, &login.pending].map(|one| scene.accepts(&login.user, one));
            assert_eq!(accepted, [hook != COMMITTED, hook == COMMITTED], "{hook}");
        }
        recover(&mut scene, &staged);
    }

    // A conflict on the second Secret ends the run between the two promotions.
    let staged = rotate_until(&mut scene, COMMITTED)?;
    scene
        .cluster
        .kubectl(&format!("label secret {WEB} edited=yes"), "");
    fs::write(scene.container.folder().join("hook"), UNANSWERED)?;
    resume(&scene)?;
    until_file(&scene, "paused");
    scene.kill_host();
    resume(&scene)?;
    assert_eq!(scene.login(SUPERUSER).password, staged[0].pending);
    assert_eq!(scene.login(WEB), staged[1]);
    recover(&mut scene, &staged);

    // The script of the dead host starts only after the next rotation.
    let staged = rotate_until(&mut scene, LATE)?;
    scene.kill_host();
    recover(&mut scene, &staged);
    let old = scene.login(WEB);
    scene.make_rotation_due(WEB);
    let new = scene.until_rotated(WEB, &old);
    assert!(resume(&scene)?.contains("a later run has changed"));
    assert!(scene.accepts(&new.user, &new.password));
    scene.finish()
}

/// Starts a rotation of both users, and returns their Secrets once the hook has paused.
fn rotate_until(scene: &mut Scene, hook: &str) -> Result<[Login; 2]> {
    scene.kill_host();
    let folder = scene.container.folder();
    fs::write(folder.join("old"), scene.login(WEB).password)?;
    fs::write(folder.join("hook"), hook)?;
    for secret in SECRETS {
        scene.make_rotation_due(secret);
    }
    scene.start_host();
    until_file(scene, "paused");
    Ok(SECRETS.map(|secret| scene.login(secret)))
}

/// Lets the hook end, and returns its output.
fn resume(scene: &Scene) -> Result<String> {
    let folder = scene.container.folder();
    fs::remove_file(folder.join("paused"))?;
    until_file(scene, "output");
    let output = fs::read_to_string(folder.join("output"))?;
    fs::remove_file(folder.join("output"))?;
    Ok(output)
}

/// Starts a host, and checks that it completes the rotation with the staged passwords.
fn recover(scene: &mut Scene, staged: &[Login; 2]) {
    scene.start_host();
    for (secret, login) in SECRETS.iter().zip(staged) {
        assert_eq!(scene.until_rotated(secret, login).password, login.pending);
    }
    scene.until_ready("True", "");
}

fn until_file(scene: &Scene, name: &str) {
    scene.until(name, || scene.container.folder().join(name).exists());
}
