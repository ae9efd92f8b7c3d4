"""The error of all calls."""


class MoorageError(Exception):
    """A call failed. The text is the server's explanation.

    status: HTTP status; 0 if no server answered
    code: kind of the problem, such as "forbidden" or "unavailable"; "unknown" for the answer of a gateway
    may_have_taken_effect: whether the write may have taken effect nevertheless
    """

    def __init__(self, detail: str, status: int = 0, code: str = "unavailable", may_have_taken_effect: bool = False):
        super().__init__(detail)
        self.status = status
        self.code = code
        self.may_have_taken_effect = may_have_taken_effect
