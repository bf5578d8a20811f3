"""Passes the names of tenants and scopes through the payload codec of a worker.

By default the SDK sends headers past the codec, and a history shows them in plain text. Workflow
code can't call the codec, because that is async and may fail. So the header is encoded after the
workflow's task, on the way to the server.

Promises: workers with a codec put no name into a history. Must not: add a command to a workflow.
"""

from __future__ import annotations

from collections.abc import Mapping

import temporalio
from temporalio import activity
from temporalio.api.common.v1 import Payload
from temporalio.bridge.proto.workflow_completion import WorkflowActivationCompletion
from temporalio.client import Client
from temporalio.common import HeaderCodecBehavior
from temporalio.converter import PayloadCodec, WorkflowSerializationContext
from temporalio.exceptions import ApplicationError
from temporalio.worker import Worker

from . import _niceness, _scoping

_ENCODED_HEADER = "turnstile-scoping-encoded"
"""The scoping header after encoding by a payload codec. Histories store this name."""


class HeaderCodec:
    """The codec of a client, as far as the SDK does not apply it to headers itself."""

    def __init__(self, client: Client) -> None:
        self._namespace = client.namespace
        self._converter = client.data_converter
        behavior = client.config()["header_codec_behavior"]
        self.is_set = self._converter.payload_codec is not None
        """Whether the client has a codec."""
        self.encodes = self.is_set and behavior == HeaderCodecBehavior.NO_CODEC
        """Whether the headers of workflows need :meth:`install`."""
        self._is_decoded_by_sdk = self.is_set and behavior == HeaderCodecBehavior.CODEC

    def install(self, worker: Worker) -> None:
        """Encodes the scoping header of each activity that the worker's workflows schedule.

        Raises ``RuntimeError`` if the version of the SDK does not allow that.
        """
        # The SDK has no public async hook between a workflow's task and the server.
        try:
            bridge = worker._bridge_worker
            complete = bridge.complete_workflow_activation
        except AttributeError as error:
            raise RuntimeError(
                f"temporalio has version {temporalio.__version__}, with which the names of tenants "
                "and scopes would not pass the payload codec: set the client's "
                "header_codec_behavior, or upgrade turnstile-client from Turnstile's repository"
            ) from error

        async def encode_and_complete(comp: WorkflowActivationCompletion) -> None:
            try:
                await self._encode(comp)
            except Exception as error:
                # As with any other payload, the workflow's task fails and is retried.
                comp.failed.failure.message = f"Failed encoding the scoping header: {error}"
            await complete(comp)

        bridge.complete_workflow_activation = encode_and_complete  # type: ignore[method-assign]

    async def decode(
        self, headers: Mapping[str, Payload], info: activity.Info
    ) -> Mapping[str, Payload]:
        """Returns an activity's headers, with Turnstile's headers decoded under the plain names."""
        decoded = dict(headers)
        if _ENCODED_HEADER in headers:
            if not self.is_set:
                raise ApplicationError(
                    "the workflow's worker has a payload codec, and this worker has none: "
                    "give its client the same data converter",
                    type=_scoping.ERROR_TYPE,
                )
            payload = headers[_ENCODED_HEADER]
            if not self._is_decoded_by_sdk:
                codec = self._codec_for(info.workflow_id or "")
                (payload,) = await codec.decode([payload])
            decoded[_scoping.HEADER] = payload
        for name in (_niceness.HEADER, _scoping.HEADER):
            # With WORKFLOW_ONLY_CODEC, the SDK encodes headers and does not decode them.
            if self.is_set and name in headers and not _niceness.is_json(headers[name]):
                codec = self._codec_for(info.workflow_id or "")
                (decoded[name],) = await codec.decode([headers[name]])
        return decoded

    async def _encode(self, completion: WorkflowActivationCompletion) -> None:
        # The activities of a fan-out share one call of the codec, which may be remote.
        encoded: dict[bytes, Payload] = {}
        for command in completion.successful.commands:
            headers = command.schedule_activity.headers
            if _scoping.WORKFLOW_HEADER not in headers:
                continue
            workflow_id = headers[_scoping.WORKFLOW_HEADER].data.decode()
            plain = Payload()
            plain.CopyFrom(headers[_scoping.HEADER])
            data = plain.data
            if data not in encoded:
                (encoded[data],) = await self._codec_for(workflow_id).encode([plain])
            headers[_ENCODED_HEADER].CopyFrom(encoded[data])
            del headers[_scoping.HEADER], headers[_scoping.WORKFLOW_HEADER]

    def _codec_for(self, workflow_id: str) -> PayloadCodec:
        """The codec with the same context as for the workflow's memo."""
        context = WorkflowSerializationContext(namespace=self._namespace, workflow_id=workflow_id)
        codec = self._converter.with_context(context).payload_codec
        assert codec is not None
        return codec
