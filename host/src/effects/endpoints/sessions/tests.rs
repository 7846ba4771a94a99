use tokio::time::sleep;

use super::*;

const SECOND: Duration = Duration::from_secs(1);

/// A session, and a server that issues the tokens 1, 2, 3 and so on.
struct Scene {
    session: Arc<Session>,
    start: Instant,
    /// The second of each login.
    logins: Mutex<Vec<u64>>,
    response: Result<Option<Duration>, Fault>,
}

impl Scene {
    fn new(lifetime: Option<u64>) -> Self {
        Self {
            session: Sessions::new(100 * SECOND).get(
                &Arc::default(),
                &Scope::default(),
                &LoginSecrets::default(),
            ),
            start: Instant::now(),
            logins: Mutex::default(),
            response: Ok(lifetime.map(Duration::from_secs)),
        }
    }

    async fn token(&self, refused: Option<&Arc<Token>>) -> Result<Arc<Token>, Fault> {
        let log_in = || {
            self.logins.lock().push(self.start.elapsed().as_secs());
            let token = Token::Bearer(self.logins.lock().len().to_string(), Vec::new());
            future::ready(self.response.clone().map(|lifetime| (token, lifetime))).boxed()
        };
        self.session.token(refused, log_in).await
    }

    async fn token_at(&self, second: u32) -> String {
        tokio::time::sleep_until(self.start + second * SECOND).await;
        match self.token(None).await.as_deref() {
            Ok(Token::Bearer(token, _)) => token.clone(),
            _ => "none".into(),
        }
    }
}

#[tokio::test(start_paused = true)]
async fn requests_share_a_login_that_outlives_the_first_of_them() {
    let scene = Scene::new(None);
    assert!(scene.token(None).now_or_never().is_none());
    let tokens = future::join_all((0..500).map(|_| scene.token(None))).await;
    let renewed =
        future::join_all(tokens.iter().map(|token| scene.token(token.as_ref().ok()))).await;
    assert!(
        renewed
            .iter()
            .all(|token| matches!(token.as_deref(), Ok(Token::Bearer(token, _)) if token == "2"))
    );
    assert_eq!(*scene.logins.lock(), [0, 0]);
}

#[tokio::test(start_paused = true)]
async fn a_token_is_renewed_in_the_background_before_it_expires() {
    for (lifetime, renewal) in [
        (Some(4), 3),
        (Some(3600), 2700),
        (None, 225),
        (Some(0), 225),
        (Some(u64::MAX), 18 * 3600),
    ] {
        let scene = Scene::new(lifetime);
        for (second, token) in [
            (0, "1"),
            (renewal - 1, "1"),
            (renewal, "1"),
            (renewal + 1, "2"),
            (renewal * 3, "3"),
        ] {
            assert_eq!(scene.token_at(second).await, token, "{lifetime:?} {second}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_valid_token_outlasts_failed_logins_which_back_off() {
    for (retry_after, logins) in [
        (None, &[0, 75, 76, 78, 82, 90, 106, 138, 198][..]),
        (Some(50 * SECOND), &[0, 75, 125, 175]),
        (Some(Duration::MAX), &[0, 75, 175]),
    ] {
        let mut scene = Scene::new(Some(100));
        for second in 0..200 {
            assert_eq!(scene.token_at(second).await == "1", second < 90);
            scene.response = Err(unavailable("down").with_retry_after(retry_after));
        }
        assert_eq!(*scene.logins.lock(), logins);
        scene.response = Ok(None);
        assert_ne!(scene.token_at(275).await, "none");
    }
}

#[tokio::test(start_paused = true)]
async fn a_server_that_refuses_every_token_causes_few_logins() {
    let scene = Scene::new(Some(3600));
    for _ in 0..200 {
        let token = scene.token(None).await.unwrap();
        scene.token(Some(&token)).await.unwrap();
        sleep(SECOND).await;
    }
    assert_eq!(*scene.logins.lock(), [0, 0, 2, 6, 14, 30, 62, 122, 182]);
}

#[tokio::test(start_paused = true)]
async fn a_login_without_a_response_ends() {
    let scene = Scene::new(None);
    assert!(
        scene
            .session
            .token(None, || future::pending().boxed())
            .await
            .is_err()
    );
    assert_eq!(scene.token_at(21).await, "1");
}

#[tokio::test(start_paused = true)]
async fn sessions_are_separate_and_bounded_for_each_namespace() {
    let sessions = Sessions::new(SECOND);
    let get = |[namespace, configurator, account, secret]: [&str; 4]| {
        let (mut endpoint, mut secrets) = (Endpoint::default(), LoginSecrets::default());
        (endpoint.configurator.name, secrets.account) = (configurator.into(), secret.into());
        let scope = Scope {
            partition: Partition::of_namespace(namespace, "uid"),
            service_account: Some(ServiceAccount {
                namespace: "a".into(),
                name: account.into(),
            }),
            ..Scope::default()
        };
        sessions.get(&Arc::new(endpoint), &scope, &secrets)
    };
    let first = get(["a"; 4]);
    for index in 0..4 {
        let mut other = ["a"; 4];
        other[index] = "b";
        assert!(!Arc::ptr_eq(&first, &get(other)));
    }
    for index in 0..=MAX_SESSIONS {
        get(["b", "a", "a", &index.to_string()]);
    }
    let counts = || Vec::from_iter(sessions.groups.lock().values().map(BTreeMap::len));
    assert_eq!(counts(), [4, MAX_SESSIONS]);
    assert!(Arc::ptr_eq(&first, &get(["a"; 4])));
    sleep(MAX_LIFETIME).await;
    get(["c"; 4]);
    assert_eq!(counts(), [1]);
}
