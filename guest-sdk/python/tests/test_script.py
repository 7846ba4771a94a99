import unittest
from contextlib import suppress
from datetime import timedelta

from configurator_sdk import ErrorKind, HandlerError, OnError, http, pods, reviews
from configurator_sdk.cluster import reconciler
from configurator_sdk.discovery import Kind
from configurator_sdk.kubernetes import POD, TOKEN_REVIEW
from configurator_sdk.testing import FakeCluster, FakeExec, FakeReview, SentCommand

PSQL = ("shop", "db-0", ["psql", "a b"])


class ScriptTest(unittest.TestCase):
    def test_the_first_match_answers_under_the_options_of_the_command(self):
        execs = [
            FakeExec(["psql"], pod="db-1", lost=True),
            FakeExec(["psql"], stdin="DROP", lost=True),
            FakeExec(["psql"], once=True, exit_code=3, stderr="né"),
            FakeExec(["psql"], stdout=b"\xff\0"),
        ]
        cluster = FakeCluster(execs=execs)
        self.assertEqual(cluster.exec(*PSQL, check=False, limit_bytes=2, repeatable=True), pods.ExecOutput(3, "", b"", "n", True))
        self.assertEqual(cluster.exec(*PSQL, stdin=b"\xfe", binary=True, timeout=timedelta(seconds=5)).stdout_bytes, b"\xff\0")
        lost = cluster.send("drop", pods.exec(*PSQL, stdin="DROP x"), on_error=OnError.CATCH_ERROR)
        self.assertEqual(lost.error.kind, ErrorKind.OUTCOME_UNKNOWN)
        self.assertEqual(cluster.commands[1], SentCommand("shop", "db-0", None, ["psql", "a b"], b"\xfe"))
        self.assertEqual([one.request_name for one in cluster.sent], ["exec shop/db-0", "exec shop/db-0#2", "drop"])
        self.assertEqual(cluster.sent[1].timeout, 5000)

    def test_an_uncaught_failure_ends_the_attempt(self):
        @reconciler
        def swallows_failed_commands(_, cluster):
            for _ in range(2):
                with suppress(HandlerError):
                    cluster.exec(*PSQL)

        for answer, fatal in [(FakeExec(["psql"], exit_code=1), False), (FakeExec(["psql"], lost=True), True), (FakeExec(["ls"]), True)]:
            cluster = FakeCluster(execs=[answer])
            with self.assertRaises(HandlerError) as raised:
                swallows_failed_commands({}, cluster)
            self.assertEqual((raised.exception.fatal, len(cluster.commands)), (fatal, 1))

    def test_a_command_that_a_host_refuses_is_an_error(self):
        for command, limit in [("ls", 1), (b"ls", 1), (["ls -l"], 1), ([], 1), (["sleep", 1], 1), (["ls"], 0)]:
            with self.assertRaises((HandlerError, TypeError)):
                FakeCluster(execs=[FakeExec([])]).exec("shop", "db-0", command, limit_bytes=limit)

    def test_logs_reviews_and_discovery_follow_the_script(self):
        cluster = FakeCluster(
            logs={"shop/db-0/main previous": "a\nb\nc\n"},
            reviews=[FakeReview(TOKEN_REVIEW, {"authenticated": True}, {"token": "good"}), FakeReview(TOKEN_REVIEW, {}, {"token": "bad"})],
            kinds=[Kind("", "v1", "pods", "Pod")],
            server_version="v1.34+",
            write_only=True,
        )
        self.assertEqual(cluster.logs("shop", "db-0", container="main", previous=True, tail_lines=2, limit_bytes=3), pods.Log("b\nc", True))
        self.assertIsNone(cluster.logs("shop", "db-0"))
        self.assertEqual(cluster.server_version().minor, 34)
        self.assertEqual(cluster.kinds()[0].resource.list(), POD.list())
        self.assertTrue(cluster.review(TOKEN_REVIEW, {"token": "good"}).authenticated)
        self.assertFalse(cluster.review(TOKEN_REVIEW, {"token": "bad"}))
        self.assertEqual(cluster.read(reviews.review(TOKEN_REVIEW, {"token": "good"})).name, "read#tokenreviews.authentication.k8s.io /")
        self.assertEqual(cluster.list(TOKEN_REVIEW), [])
        with self.assertRaisesRegex(HandlerError, "no answer"):
            cluster.review(TOKEN_REVIEW, {"token": "other"})

    def test_a_link_is_found_despite_delimiters_in_urls_and_titles(self):
        links = [r'</0>; title="\", </x>; rel=next"; rel=prev; rel=next', '</y>; flag, </A?b=1,2;3>; REL = "last Next"']
        cluster = FakeCluster(responses={"GET endpoint://api@/1": (200, {}, [("link", link) for link in links])})
        response = cluster.fetch(http.follow("api", "/1"))
        self.assertEqual([response.link(relation) for relation in ("prev", "next", "nex")], ["/0", "/A?b=1,2;3", None])
