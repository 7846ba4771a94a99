"""Logs in at a recorder with the clients of Microsoft and Google. The working folder has the keys, and a ServiceAccount's token."""

import json
import sys
from pathlib import Path
from types import SimpleNamespace

import msal
import requests
from google.auth import identity_pool
from google.auth.transport.requests import Request
from google.oauth2 import service_account

RECORDER = sys.argv[1]
# The client accepts only the name that this service has in its universe.
IAM = "https://iamcredentials.recorder.invalid"
SCOPES = ["https://www.googleapis.com/auth/cloud-platform"]


class Session(requests.Session):
    """Reaches only the recorder."""

    def request(self, method, url, *args, **options):
        url = url.replace(IAM, f"{RECORDER}/google-identity")
        if not url.startswith(RECORDER + "/"):
            raise ConnectionError(f"{url} is not the recorder")
        return super().request(method, url, *args, **options)


def azure(name, credential):
    # The client accepts only `https`, which the recorder does not speak.
    url = f"{RECORDER}/{name}/tenant/oauth2/v2.0/token".replace("http:", "https:")
    authority = "https://authority.invalid/tenant"
    discovery = json.dumps({"token_endpoint": url, "authorization_endpoint": url, "issuer": authority + "/v2.0"})
    answer = SimpleNamespace(status_code=200, text=discovery, headers={})
    client = SimpleNamespace(get=lambda *_, **__: answer, post=lambda url, **options: Session().post(url.replace("https:", "http:"), **options))
    app = msal.ConfidentialClientApplication("shop", credential, authority=authority, http_client=client, instance_discovery=False)
    assert "access_token" in app.acquire_token_for_client(["https://management.azure.com/.default"])


azure("azure-identity", {"client_assertion": lambda: Path("token").read_text()})
azure("azure-certificate", {"private_key": Path("tls.key").read_text(), "public_certificate": Path("tls.crt").read_text()})

identity_pool.Credentials(
    audience="//iam.googleapis.com/projects/1/locations/global/workloadIdentityPools/a/providers/b",
    subject_token_type="urn:ietf:params:oauth:token-type:jwt",
    token_url=f"{RECORDER}/google-identity/token",
    credential_source={"file": "token"},
    service_account_impersonation_url=f"{IAM}/v1/projects/-/serviceAccounts/shop@example.com:generateAccessToken",
    universe_domain="recorder.invalid",
    scopes=SCOPES,
).refresh(Request(Session()))

key_file = json.loads(Path("key.json").read_text()) | {"token_uri": f"{RECORDER}/google-key/token"}
service_account.Credentials.from_service_account_info(key_file, scopes=SCOPES).refresh(Request(Session()))
