"""Programs for the adaptors. Each gets a platform's address, and a maker of HTTP clients."""

from __future__ import annotations

import asyncio
import json
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

import httpx
import httpx2
import requests
from harness import IS_LONG
from harness.mock_platform import Answer, events
from requests.adapters import HTTPAdapter
from urllib3 import Retry

import turnstile.adaptors.httpx
import turnstile.adaptors.httpx2
from turnstile import BlockingThrottling, Connection
from turnstile.adaptors.requests import ThrottlingAdapter, ThrottlingSession

from .fetching import PATIENCE, fetch
from .programs import CUSTOMERS, key
from .support import Call

_ADAPTORS = {httpx: turnstile.adaptors.httpx, httpx2: turnstile.adaptors.httpx2}


@dataclass
class Http:
    """Makes the clients of HTTP libraries. They have an adaptor if there is a ``client``."""

    client: BlockingThrottling | None = None
    connection: Connection | None = None
    way: str = "client"
    """Whether the adaptor is the library's ``client``, or its ``transport``."""

    def blocking(self, library=httpx, **options):
        return self._httpx(library, "", self.client, options)

    def asynchronous(self, library=httpx, **options):
        return self._httpx(library, "Async", self.client and self.client.aio, options)

    def session(self, kind=requests.Session, **options):
        session, adapter = kind(), HTTPAdapter(**options)
        if self.client is not None and self.way == "client":
            session = type("Session", (ThrottlingSession, kind), {})(self.client, self.connection)
        elif self.client is not None:
            adapter = ThrottlingAdapter(self.client, self.connection, **options)
        session.trust_env = False
        session.mount("http://", adapter)
        return session

    def _httpx(self, library, prefix, client, options):
        # Loading the certificates would take most of the time.
        options |= {"verify": False, "trust_env": False, "timeout": PATIENCE}
        adaptors = _ADAPTORS[library]
        if client is not None and self.way == "client":
            create = getattr(adaptors, f"{prefix}ThrottlingClient")
            return create(client, self.connection, **options)
        if client is not None:
            inner = getattr(library, f"{prefix}HTTPTransport")(verify=False)
            create = getattr(adaptors, f"{prefix}ThrottlingTransport")
            options["transport"] = create(client, self.connection, inner)
        return getattr(library, f"{prefix}Client")(**options)


class Moody:
    """The answers of a platform that fails now and then, in the same way in each run."""

    def __init__(self):
        self._attempts = Counter()

    def __call__(self, call: Call) -> Answer | None:
        self._attempts[call] += 1
        text = call.path + call.body
        if "broken" in text:
            return Answer(500, {"retry-after-ms": "1"}, {"error": {"message": "broken"}})
        if "flaky" in text and self._attempts[call] == 1:
            return Answer(429, {"retry-after-ms": "1"}, {"error": {"message": "slow down"}})
        if call.path.endswith("/moved"):
            return Answer(302, {"location": call.path.removesuffix("/moved")})
        if call.path.startswith("/lines"):
            lines = (f"{call.path} {number}\n".encode() for number in range(5))
            return Answer(headers={"content-type": "text/plain"}, body=lines)
        if call.path.endswith("/chat/completions"):
            return _completion(json.loads(call.body), call.key)
        return None


def _completion(request, customer):
    words = [customer, *request["messages"][0]["content"].split()]
    if not request.get("stream"):
        return Answer(body={"choices": [{"message": {"content": " ".join(words)}}]})
    return events(*({"choices": [{"delta": {"content": word}}]} for word in words), "[DONE]")


def sign(request):
    request.headers["authorization"] = f"Bearer {key.get()}"
    return request


def paginate_with_httpx(url, http: Http):
    """Threads share one client, whose ``auth`` reads the customer's key from the context."""

    def sync(customer):
        key.set(customer)
        number = 1
        while number is not None:
            page = client.get(f"{url}/pages/{number}").raise_for_status().json()
            fetch(f"{url}/store", body=page)
            number = page["next"]

    with http.blocking(auth=sign) as client, ThreadPoolExecutor(len(CUSTOMERS)) as pool:
        return list(pool.map(sync, CUSTOMERS))


def fan_out_with_httpx(url, http: Http):
    """A few of the requests are redirected, and a few fail."""

    async def get(client, number, sockets):
        key.set(CUSTOMERS[number % len(CUSTOMERS)])
        suffix = {0: "/moved", 1: "/broken"}.get(number % 50, "")
        async with sockets:
            response = await client.get(f"{url}/contacts/{number}{suffix}")
        return response.status_code, response.json(), len(response.history)

    async def main():
        sockets = asyncio.Semaphore(8)
        async with http.asynchronous(auth=sign, follow_redirects=True) as client:
            numbers = range(300 if IS_LONG else 100)
            return await asyncio.gather(*(get(client, number, sockets) for number in numbers))

    return asyncio.run(main())


def retry_with_requests(url, http: Http):
    """urllib3 retries each failure, and the program skips the items that still fail."""
    results = []
    with http.session(max_retries=Retry(2, status_forcelist=[429, 500])) as session:
        for number, mood in enumerate(["fine", "flaky", "broken", "moved"] * 2):
            try:
                results.append(session.get(f"{url}/contacts/{number}/{mood}").json())
            except Exception as error:
                results.append(type(error).__name__)
    return results


def download_with_requests(url, http: Http):
    """Every second download is left after its first line."""

    def download(number):
        with session.get(f"{url}/lines/{number}", stream=True) as response:
            lines = response.iter_lines()
            return [next(lines)] if number % 2 else list(lines)

    with http.session() as session, ThreadPoolExecutor(4) as pool:
        return list(pool.map(download, range(12)))


def _question(text):
    return {"model": "small", "messages": [{"role": "user", "content": text}]}


def ask_openai(url, http: Http):
    """The SDK retries each failure twice."""
    import openai

    answers = []
    with openai.OpenAI(api_key="a", base_url=url, http_client=http.blocking(httpx2)) as sdk:
        for number, mood in enumerate(["fine", "flaky", "broken"] * 2):
            try:
                completion = sdk.chat.completions.create(**_question(f"{mood} {number}"))
                answers.append(completion.choices[0].message.content)
            except openai.APIError as error:
                answers.append(repr(error))
    return answers


def stream_from_openai(url, http: Http):
    """Each customer's stream needs a retry. Half of the tasks are cancelled in the middle of it."""
    import openai

    async def chat(sdk, customer, words):
        own = sdk.with_options(api_key=customer)
        stream = await own.chat.completions.create(**_question("a flaky story"), stream=True)
        async with stream:
            async for chunk in stream:
                words.append(chunk.choices[0].delta.content)
                if customer in "ace" and len(words) == 2:
                    asyncio.current_task().cancel()
                    await asyncio.Event().wait()

    async def main():
        words = {customer: [] for customer in CUSTOMERS}
        client = http.asynchronous(httpx2)
        async with openai.AsyncOpenAI(api_key="-", base_url=url, http_client=client) as sdk:
            chats = (chat(sdk, customer, words[customer]) for customer in CUSTOMERS)
            ends = await asyncio.gather(*chats, return_exceptions=True)
        return words, [type(end).__name__ for end in ends]

    return asyncio.run(main())


HTTP_PROGRAMS = [
    paginate_with_httpx,
    fan_out_with_httpx,
    retry_with_requests,
    download_with_requests,
    ask_openai,
    stream_from_openai,
]
