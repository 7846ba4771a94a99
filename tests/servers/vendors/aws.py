"""Plays AWS on loopback, and checks signatures. A user may only assume a role, and that role may read a secret. Prints one line of JSON."""

import json
import threading

import boto3
import requests
from moto.server import ThreadedMotoServer

server = ThreadedMotoServer("127.0.0.1", 0, verbose=False)
server.start()
address = "{}:{}".format(*server.get_host_and_port())
session = boto3.Session("admin", "admin", region_name="us-east-1")


def client(service):
    return session.client(service, endpoint_url=f"http://{address}")


def policy(action, **fields):
    return json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": action, **fields}]})


iam = client("iam")
user = iam.create_user(UserName="operator")["User"]
iam.put_user_policy(UserName="operator", PolicyName="assume", PolicyDocument=policy("sts:AssumeRole", Resource="*"))
key = iam.create_access_key(UserName="operator")["AccessKey"]
role = iam.create_role(RoleName="reader", AssumeRolePolicyDocument=policy("sts:AssumeRole", Principal={"AWS": user["Arn"]}))["Role"]
iam.put_role_policy(RoleName="reader", PolicyName="read", PolicyDocument=policy("secretsmanager:GetSecretValue", Resource="*"))
client("secretsmanager").create_secret(Name="shop/db", SecretString="of-amazon")
requests.post(f"http://{address}/moto-api/reset-auth", data=b"0", timeout=10).raise_for_status()

print("ready", json.dumps({"address": address, "id": key["AccessKeyId"], "key": key["SecretAccessKey"], "role": role["Arn"]}), flush=True)
threading.Event().wait()
