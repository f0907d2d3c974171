"""Which node is asked, how often, and what a caller learns: decided without a socket."""

import unittest
from typing import Any, Dict, List, Optional, Union

import kamaitachi
from kamaitachi import _answers as answers
from kamaitachi._calls import Attempt, Call, Patience, Request
from kamaitachi._cluster import Budget, Cluster
from kamaitachi._session import Demands, Reply
from kamaitachi.errors import Error

THREE = ["a:1", "b:1", "c:1"]
ORIGIN = (b"0123456789abcdef", 7)


def read(key: str = "") -> Request[Any]:
    return Request("GET", {"subject": key}, answers.index, key)


WRITE: Request[Any] = Request("PUT", {"table": "t"}, answers.index)


def unsent(error: Error) -> Error:
    error.unsent = True
    return error


class Steps(unittest.TestCase):
    def begin(
        self, request: Request[Any], nodes: List[str], demands: Optional[Demands] = None, timeout: float = 10, connect: float = 5
    ) -> None:
        self.cluster = Cluster(nodes)
        self.call = Call(request, self.cluster, Patience(timeout, connect), demands or Demands(), ORIGIN)
        self.steps = self.call.steps()
        self.at = self.node(next(self.steps))

    def node(self, step: Union[Attempt, float]) -> str:
        self.pauses = 0.0
        while not isinstance(step, Attempt):
            self.pauses += step
            step = self.steps.send(None)
        self.last = step.node
        return step.node.address

    def fails(self, fault: Error) -> str:
        """Lets the attempt fail, and returns the node that is asked next."""
        return self.node(self.steps.throw(fault))

    def ends(self, kind: type, fault: Error) -> Error:
        with self.assertRaises(kind) as caught:
            self.fails(fault)
        return caught.exception  # type: ignore[return-value]

    def test_a_read_whose_connection_is_lost_goes_to_another_node(self) -> None:
        self.begin(read("33:1"), THREE)
        self.assertEqual(self.at, self.cluster.ranked("33:1")[0].address)
        second = self.fails(kamaitachi.ConnectionLostError("reset"))
        self.assertEqual((second, self.pauses), (self.cluster.ranked("33:1")[1].address, 0))
        self.fails(kamaitachi.UnavailableError("starting"))
        error = self.ends(kamaitachi.UnavailableError, kamaitachi.UnavailableError("starting"))  # after two repetitions
        self.assertFalse(error.uncertain)

    def test_a_read_tries_every_node_while_they_are_unavailable(self) -> None:
        nodes = [f"node{i}:1" for i in range(12)]
        for retries, detail, tries in (2, "", len(nodes)), (2, "shard", 3), (0, "", 1):
            with self.subTest(retries=retries, detail=detail):
                self.begin(read(), nodes)
                self.call.patience = Patience(retries=retries)
                fault = kamaitachi.UnavailableError("starting")
                fault.detail = detail
                self.assertEqual(len({self.at, *(self.fails(fault) for _ in range(tries - 1))}), tries)
                self.ends(kamaitachi.UnavailableError, fault)

    def test_what_a_node_refuses_for_good_is_not_asked_again(self) -> None:
        for fault in (kamaitachi.NotFoundError("x"), kamaitachi.ForbiddenError("x"), kamaitachi.InternalError("x")):
            self.begin(read(), THREE)
            self.ends(type(fault), fault)

    def test_a_node_that_takes_long_is_given_up_for_another_one(self) -> None:
        self.begin(read(), THREE)
        self.assertNotEqual(self.fails(kamaitachi.DeadlineError("no answer in time")), self.at)
        self.begin(read(), THREE[:1])
        self.ends(kamaitachi.DeadlineError, kamaitachi.DeadlineError("no answer in time"))

    def test_writes_follow_the_master(self) -> None:
        self.begin(WRITE, THREE)
        self.assertEqual(self.fails(kamaitachi.NotMasterError("not here", "d:9")), "d:9")
        self.assertEqual(self.pauses, 0)
        self.assertIs(self.cluster.master, self.last)
        with self.assertRaises(StopIteration):
            self.steps.send(Reply(1, 0, 5))
        steps = Call(WRITE, self.cluster, Patience(), Demands(), ORIGIN).steps()
        self.assertEqual(self.node(next(steps)), "d:9")  # at once

    def test_writes_wait_for_an_election(self) -> None:
        self.begin(WRITE, THREE)
        asked = {self.at}
        for _ in range(5):
            asked.add(self.fails(kamaitachi.NotMasterError("nobody is")))
            self.assertGreater(self.pauses, 0)
            asked.add(self.fails(unsent(kamaitachi.UnreachableError("refused"))))
            asked.add(self.fails(kamaitachi.UnavailableError("no quorum")))
        self.assertEqual(asked, set(THREE))

    def test_a_write_whose_answer_was_lost_is_sent_again_under_its_number(self) -> None:
        self.begin(WRITE, THREE[:1])
        first = self.call.payload()
        self.fails(kamaitachi.ConnectionLostError("reset"))
        self.assertEqual(self.call.payload(), first)
        error = self.ends(kamaitachi.BadRequestError, kamaitachi.BadRequestError("no"))
        self.assertTrue(error.uncertain)
        self.assertIn("before that: reset", str(error))

    def test_a_write_that_ran_out_of_time_is_uncertain(self) -> None:
        self.begin(WRITE, THREE)
        self.assertTrue(self.ends(kamaitachi.DeadlineError, kamaitachi.DeadlineError("late")).uncertain)

    def test_the_only_node_may_start_later_than_the_program(self) -> None:
        self.begin(read(), THREE[:1])
        for _ in range(5):
            self.assertEqual(self.fails(unsent(kamaitachi.UnreachableError("refused"))), "a:1")
        self.begin(read(), THREE[:1], connect=0)
        self.ends(kamaitachi.UnreachableError, unsent(kamaitachi.UnreachableError("refused")))
        self.begin(read(), THREE[:1])
        self.ends(kamaitachi.ForeignServerError, unsent(kamaitachi.ForeignServerError("HTTP")))

    def test_overload_is_waited_out_for_as_long_as_the_node_says(self) -> None:
        self.begin(WRITE, THREE[:1])
        self.fails(kamaitachi.OverloadedError("busy", "80ms"))
        self.assertGreaterEqual(self.pauses, 0.08)
        self.begin(WRITE, THREE[:1])
        self.ends(kamaitachi.OverloadedError, kamaitachi.OverloadedError("a limit"))
        self.begin(read(), THREE)
        self.assertNotEqual(self.fails(kamaitachi.OverloadedError("busy", "80ms")), self.at)
        self.assertLess(self.pauses, 0.08)

    def test_linearizable_reads_go_to_the_master(self) -> None:
        self.begin(read("x"), THREE, Demands(linearizable=True))
        self.assertEqual(self.fails(kamaitachi.NotMasterError("not here", "c:1")), "c:1")

    def test_a_changed_user_is_greeted_again_once(self) -> None:
        self.begin(read(), THREE[:1])
        self.fails(kamaitachi.UnauthenticatedError("changed"))
        self.ends(kamaitachi.UnauthenticatedError, unsent(kamaitachi.UnauthenticatedError("removed")))

    def test_repetitions_are_bounded_by_a_budget(self) -> None:
        budget = Budget()
        taken = sum(budget.take() for _ in range(5000))
        self.assertLess(taken, 1100)
        self.begin(read(), THREE)
        self.cluster.budget = budget
        self.assertIn("too many other calls", str(self.ends(kamaitachi.ConnectionLostError, kamaitachi.ConnectionLostError("x"))))

    def test_an_unusable_name_of_the_master_is_told(self) -> None:
        self.begin(WRITE, THREE)
        self.assertIn(
            "'nonsense', which is not an address", str(self.ends(kamaitachi.NotMasterError, kamaitachi.NotMasterError("x", "nonsense")))
        )


class Options(unittest.TestCase):
    def test_addresses_say_where_who_and_how(self) -> None:
        client = kamaitachi.Client(["kamas://al%3Aice:a:b@[::1]:7080", "other:1"])
        settings: Any = client._shared.settings
        self.assertEqual(settings.addresses, ["[::1]:7080", "other:1"])
        self.assertEqual(settings.identity.token, "al:ice:a:b")
        self.assertIsNotNone(settings.tls)
        self.assertEqual(client._shared.cluster.nodes[0].host, "::1")

    def test_options_that_cannot_be_are_named(self) -> None:
        wrong: List[Dict[str, Any]] = [{"addresses": a} for a in ("http://a:1", "a", "a:0", "a:x", "::1:7", ":1", ["a:1", "a:1"])]
        for options in (*wrong, {"timeout": 0}, {"connections": 0}):
            with self.subTest(options), self.assertRaises(ValueError):
                kamaitachi.Client(**options)
