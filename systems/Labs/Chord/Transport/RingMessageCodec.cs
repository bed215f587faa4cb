using System.Buffers.Binary;
using System.Diagnostics;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Core.Keys;
using Ordo.Systems.Labs.Chord.Core.Messages;
using Wire = Ordo.Systems.Labs.Chord.V1;

namespace Ordo.Systems.Labs.Chord.Transport;

/// <summary>
/// Encodes and decodes the messages that nodes exchange. The file <c>ordo/chord/v1/ring.proto</c> defines the format.
/// </summary>
internal static class RingMessageCodec
{
    private const int IdBytes = RingId.BitCount / 8;

    /// <summary>The maximum length of a list in a message. Valid messages stay far below it.</summary>
    private const int MaxListLength = 64 * 1024;

    public static Wire.Envelope Encode(Envelope envelope)
    {
        var wire = new Wire.Envelope { From = ToWire(envelope.From), To = ToWire(envelope.To.Id) };
        wire.RequestId = envelope.Message switch
        {
            RingRequest request => request.RequestId,
            RingResponse response => response.RequestId,
            Operation operation => operation.RequestId,
            OperationOutcome outcome => outcome.RequestId,
            _ => 0,
        };
        switch (envelope.Message)
        {
            case Operation operation:
                wire.Operation = ToWire(operation);
                break;
            case OperationOutcome outcome:
                wire.Outcome = ToWire(outcome);
                break;
            case SuccessorChangedMessage:
                wire.SuccessorChanged = EmptyMessage;
                break;
            case RingRequest request:
                Encode(request, wire);
                break;
            case RingResponse response:
                Encode(response, wire);
                break;
            default:
                throw CreateUnknownMessageError(envelope.Message);
        }

        return wire;
    }

    /// <summary>Decodes the message in an envelope, or returns null if it is malformed.</summary>
    public static RingMessage? Decode(Wire.Envelope wire)
    {
        var decoder = new Decoder();
        var message = decoder.ReadMessage(wire);
        return decoder.HasFailed ? null : message;
    }

    /// <summary>Encodes an ID as 20 big-endian bytes.</summary>
    public static ByteString ToWire(RingId id)
    {
        var bytes = new byte[IdBytes];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, id.HighBits);
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(16), id.LowBits);
        return UnsafeByteOperations.UnsafeWrap(bytes);
    }

    /// <summary>Decodes an ID. Returns false unless the input has exactly 20 bytes.</summary>
    public static bool TryReadId(ByteString bytes, out RingId id)
    {
        id = default;
        if (bytes.Length != IdBytes)
        {
            return false;
        }

        id = new RingId(
            BinaryPrimitives.ReadUInt128BigEndian(bytes.Span),
            BinaryPrimitives.ReadUInt32BigEndian(bytes.Span[16..])
        );
        return true;
    }

    public static Wire.NodeRef ToWire(NodeRef node) => new() { Id = ToWire(node.Id), Address = node.Address };

    /// <summary>Decodes a node reference, or returns null if it is missing or malformed.</summary>
    public static NodeRef? ToNodeRef(Wire.NodeRef? node) =>
        node is not null
        && node.Address.Length is > 0 and <= HostAndPort.MaxHostLength + 8
        && TryReadId(node.Id, out var id)
            ? new NodeRef(id, node.Address)
            : null;

    /// <summary>
    /// A tombstone records that a key was deleted. The decoder caps its age at 1,000 years to prevent overflow.
    /// </summary>
    private const long MaxTombstoneAgeMs = 1000L * 365 * 24 * 3600 * 1000;

    private static Wire.Empty EmptyMessage { get; } = new();

    private static UnreachableException CreateUnknownMessageError(RingMessage message) =>
        new($"{message.GetType().Name} has no wire encoding.");

    private static void Encode(RingRequest request, Wire.Envelope wire)
    {
        switch (request)
        {
            case Ping:
                wire.Ping = EmptyMessage;
                break;
            case LookupStepRequest lookup:
                wire.LookupStepRequest = new Wire.LookupStepRequest { Target = ToWire(lookup.TargetId) };
                break;
            case NeighborsRequest:
                wire.NeighborsRequest = EmptyMessage;
                break;
            case NotifyRequest notify:
                wire.NotifyRequest = new Wire.NotifyRequest
                {
                    RangeStart = ToWire(notify.ClaimedRangeStart),
                    IsJoining = notify.IsJoining,
                };
                break;
            case LeaveRequest leaving:
                wire.LeaveRequest = new Wire.LeaveRequest
                {
                    Predecessor = ToWireOrNull(leaving.Predecessor),
                    RangeStart = ToWire(leaving.RangeStart),
                    ConfirmedStart = ToWire(leaving.ConfirmedStart),
                    Successors = { leaving.Successors.Select(ToWire) },
                    Contacts = { leaving.KnownHosts.Select(ToWire) },
                };
                break;
            case StoreEntriesRequest store:
                wire.StoreRequest = new Wire.StoreRequest
                {
                    Entries = { store.Entries.Select(ToWire) },
                    IsHandover = store.IsHandover,
                };
                if (store.ReplicaRangeStart is { } from)
                {
                    wire.StoreRequest.ReplicaRangeStart = ToWire(from);
                }

                break;
            case FetchEntriesRequest fetch:
                wire.FetchRequest = new Wire.FetchRequest { Names = { fetch.Names.Select(ToWire) } };
                break;
            case FetchRangeRequest fetch:
                wire.FetchRangeRequest = new Wire.FetchRangeRequest
                {
                    From = ToWire(fetch.From),
                    To = ToWire(fetch.To),
                    After = fetch.After is { } after ? ToWire(after) : null,
                };
                break;
            case CompareDigestsRequest compare:
                wire.CompareRequest = new Wire.CompareRequest
                {
                    From = ToWire(compare.From),
                    To = ToWire(compare.To),
                    Digests =
                    {
                        compare.Digests.Select(part => new Wire.Digest { Count = part.Count, Sum = part.HashSum }),
                    },
                    AssignsReplica = compare.MakesReceiverReplica,
                };
                break;
            default:
                throw CreateUnknownMessageError(request);
        }
    }

    private static void Encode(RingResponse response, Wire.Envelope wire)
    {
        switch (response)
        {
            case Pong:
                wire.Pong = EmptyMessage;
                break;
            case NotOnRingResponse:
                wire.NotOnRing = EmptyMessage;
                break;
            case LeaveResponse:
                wire.LeaveResponse = EmptyMessage;
                break;
            case LookupStepResponse step:
                wire.LookupStepResponse = new Wire.LookupStepResponse
                {
                    OwnsTarget = step.OwnsTarget,
                    Predecessor = ToWireOrNull(step.Predecessor),
                    OwnerCandidates = { step.OwnerCandidates.Select(ToWire) },
                    ClosestPrecedingNodes = { step.ClosestPrecedingNodes.Select(ToWire) },
                };
                break;
            case NeighborsResponse neighbors:
                wire.NeighborsResponse = new Wire.NeighborsResponse
                {
                    Predecessor = ToWireOrNull(neighbors.Predecessor),
                    RangeStart = ToWire(neighbors.RangeStart),
                    ConfirmedStart = ToWire(neighbors.ConfirmedStart),
                    Successors = { neighbors.Successors.Select(ToWire) },
                };
                break;
            case NotifyResponse notified:
                wire.NotifyResponse = new Wire.NotifyResponse { Predecessor = ToWireOrNull(notified.Predecessor) };
                break;
            case StoreEntriesResponse stored:
                wire.StoreResponse = new Wire.StoreResponse
                {
                    NewerEntries = { stored.NewerEntries.Select(ToWire) },
                    RangeStart = ToWire(stored.ResponderRangeStart),
                    IsFull = stored.IsResponderStoreFull,
                    MustKeepCopies = stored.SenderMustKeepCopies,
                };
                break;
            case FetchEntriesResponse fetched:
                wire.FetchResponse = new Wire.FetchResponse
                {
                    Entries = { fetched.Entries.Select(ToWire) },
                    HasMore = fetched.HasMore,
                };
                break;
            case CompareDigestsResponse compared:
                wire.CompareResponse = new Wire.CompareResponse
                {
                    Differences = { compared.Differences.Select(ToWire) },
                };
                break;
            default:
                throw CreateUnknownMessageError(response);
        }
    }

    private static Wire.Operation ToWire(Operation operation)
    {
        var wire = new Wire.Operation
        {
            Origin = ToWire(operation.OriginNode),
            Kind = (Wire.OperationKind)(operation.Kind + 1),
            Key = operation.Key,
            KeyId = ToWire(operation.KeyId),
            OperationId = operation.OperationId,
            IsAddressedToOwner = operation.IsAddressedToOwner,
            IsRetry = operation.IsRetry,
        };
        if (operation.Text is not null)
        {
            wire.Text = operation.Text;
        }

        foreach (var node in operation.VisitedNodes)
        {
            wire.Path.Add(ToWire(node));
        }

        return wire;
    }

    private static Wire.Outcome ToWire(OperationOutcome outcome)
    {
        var wire = new Wire.Outcome
        {
            Kind = (Wire.OutcomeKind)(outcome.Kind + 1),
            Owner = ToWireOrNull(outcome.Owner),
            Error = outcome.Error ?? "",
        };
        if (outcome.Text is not null)
        {
            wire.Text = outcome.Text;
        }

        foreach (var node in outcome.VisitedNodes)
        {
            wire.Path.Add(ToWire(node));
        }

        return wire;
    }

    private static Wire.NodeRef? ToWireOrNull(NodeRef? node) => node is null ? null : ToWire(node);

    private static Wire.EntryName ToWire(EntryName name) => new() { KeyId = ToWire(name.KeyId), Key = name.Key };

    private static Wire.EntryVersion ToWire(EntryVersion version) =>
        new() { Counter = version.Counter, OperationId = version.OperationId };

    private static Wire.Entry ToWire(StoreEntry entry)
    {
        var wire = new Wire.Entry
        {
            Name = ToWire(entry.Name),
            Version = ToWire(entry.Version),
            RecentOperationIds = { entry.RecentOperationIds },
            TombstoneAgeMs = (long)entry.TombstoneAge.TotalMilliseconds,
        };
        if (entry.Text is not null)
        {
            wire.Text = entry.Text;
        }

        return wire;
    }

    private static Wire.Difference ToWire(SubrangeDifference difference)
    {
        var wire = new Wire.Difference
        {
            SubrangeIndex = difference.SubrangeIndex,
            HasSummaries = difference.EntrySummaries is not null,
        };
        foreach (var summary in difference.EntrySummaries ?? [])
        {
            wire.Summaries.Add(new Wire.Summary { Name = ToWire(summary.Name), Version = ToWire(summary.Version) });
        }

        return wire;
    }

    /// <summary>Decodes one message and records whether any field was invalid.</summary>
    private sealed class Decoder
    {
        public bool HasFailed { get; private set; }

        public RingMessage? ReadMessage(Wire.Envelope wire) =>
            wire.MessageCase switch
            {
                Wire.Envelope.MessageOneofCase.Ping => new Ping(wire.RequestId),
                Wire.Envelope.MessageOneofCase.Pong => new Pong(wire.RequestId),
                Wire.Envelope.MessageOneofCase.NotOnRing => new NotOnRingResponse(wire.RequestId),
                Wire.Envelope.MessageOneofCase.LookupStepRequest => new LookupStepRequest(
                    wire.RequestId,
                    ReadId(wire.LookupStepRequest.Target)
                ),
                Wire.Envelope.MessageOneofCase.LookupStepResponse => new LookupStepResponse(
                    wire.RequestId,
                    wire.LookupStepResponse.OwnsTarget,
                    ReadOptionalNode(wire.LookupStepResponse.Predecessor),
                    ReadNodes(wire.LookupStepResponse.OwnerCandidates),
                    ReadNodes(wire.LookupStepResponse.ClosestPrecedingNodes)
                ),
                Wire.Envelope.MessageOneofCase.NeighborsRequest => new NeighborsRequest(wire.RequestId),
                Wire.Envelope.MessageOneofCase.NeighborsResponse => new NeighborsResponse(
                    wire.RequestId,
                    ReadOptionalNode(wire.NeighborsResponse.Predecessor),
                    ReadId(wire.NeighborsResponse.RangeStart),
                    ReadId(wire.NeighborsResponse.ConfirmedStart),
                    ReadNodes(wire.NeighborsResponse.Successors)
                ),
                Wire.Envelope.MessageOneofCase.NotifyRequest => new NotifyRequest(
                    wire.RequestId,
                    ReadId(wire.NotifyRequest.RangeStart),
                    wire.NotifyRequest.IsJoining
                ),
                Wire.Envelope.MessageOneofCase.NotifyResponse => new NotifyResponse(
                    wire.RequestId,
                    ReadOptionalNode(wire.NotifyResponse.Predecessor)
                ),
                Wire.Envelope.MessageOneofCase.SuccessorChanged => new SuccessorChangedMessage(),
                Wire.Envelope.MessageOneofCase.LeaveRequest => new LeaveRequest(
                    wire.RequestId,
                    ReadOptionalNode(wire.LeaveRequest.Predecessor),
                    ReadId(wire.LeaveRequest.RangeStart),
                    ReadId(wire.LeaveRequest.ConfirmedStart),
                    ReadNodes(wire.LeaveRequest.Successors),
                    ReadNodes(wire.LeaveRequest.Contacts)
                ),
                Wire.Envelope.MessageOneofCase.LeaveResponse => new LeaveResponse(wire.RequestId),
                Wire.Envelope.MessageOneofCase.Operation => ReadOperation(wire.RequestId, wire.Operation),
                Wire.Envelope.MessageOneofCase.Outcome => ReadOutcome(wire.RequestId, wire.Outcome),
                _ => ReadReplicationMessage(wire),
            };

        private RingMessage? ReadReplicationMessage(Wire.Envelope wire) =>
            wire.MessageCase switch
            {
                Wire.Envelope.MessageOneofCase.StoreRequest => new StoreEntriesRequest(
                    wire.RequestId,
                    ReadEntries(wire.StoreRequest.Entries),
                    wire.StoreRequest.HasReplicaRangeStart ? ReadId(wire.StoreRequest.ReplicaRangeStart) : null,
                    wire.StoreRequest.IsHandover
                ),
                Wire.Envelope.MessageOneofCase.StoreResponse => new StoreEntriesResponse(
                    wire.RequestId,
                    ReadEntries(wire.StoreResponse.NewerEntries),
                    ReadId(wire.StoreResponse.RangeStart),
                    wire.StoreResponse.IsFull,
                    wire.StoreResponse.MustKeepCopies
                ),
                Wire.Envelope.MessageOneofCase.FetchRequest => new FetchEntriesRequest(
                    wire.RequestId,
                    ReadList(wire.FetchRequest.Names, ReadEntryName)
                ),
                Wire.Envelope.MessageOneofCase.FetchRangeRequest => new FetchRangeRequest(
                    wire.RequestId,
                    ReadId(wire.FetchRangeRequest.From),
                    ReadId(wire.FetchRangeRequest.To),
                    wire.FetchRangeRequest.After is { } after ? ReadEntryName(after) : null
                ),
                Wire.Envelope.MessageOneofCase.FetchResponse => new FetchEntriesResponse(
                    wire.RequestId,
                    ReadEntries(wire.FetchResponse.Entries),
                    wire.FetchResponse.HasMore
                ),
                Wire.Envelope.MessageOneofCase.CompareRequest => new CompareDigestsRequest(
                    wire.RequestId,
                    ReadId(wire.CompareRequest.From),
                    ReadId(wire.CompareRequest.To),
                    ReadList(wire.CompareRequest.Digests, part => new RangeDigest(part.Count, part.Sum)),
                    wire.CompareRequest.AssignsReplica
                ),
                Wire.Envelope.MessageOneofCase.CompareResponse => new CompareDigestsResponse(
                    wire.RequestId,
                    ReadList(wire.CompareResponse.Differences, ReadSubrangeDifference)
                ),
                _ => null,
            };

        private Operation? ReadOperation(ulong requestId, Wire.Operation wire)
        {
            var requiresText = wire.Kind is Wire.OperationKind.PutIfAbsent or Wire.OperationKind.Put;
            if (
                wire.Kind is < Wire.OperationKind.Locate or > Wire.OperationKind.Remove
                || requiresText != wire.HasText
                || ToNodeRef(wire.Origin) is not { } origin
            )
            {
                return null;
            }

            return new Operation(
                origin,
                requestId,
                (OperationKind)(wire.Kind - 1),
                wire.Key,
                ReadId(wire.KeyId),
                wire.HasText ? wire.Text : null,
                wire.OperationId,
                ReadNodes(wire.Path),
                wire.IsAddressedToOwner,
                wire.IsRetry
            );
        }

        private OperationOutcome? ReadOutcome(ulong requestId, Wire.Outcome wire)
        {
            var requiresOwner =
                wire.Kind is Wire.OutcomeKind.Success or Wire.OutcomeKind.AlreadyExists or Wire.OutcomeKind.NotFound;
            if (
                wire.Kind is < Wire.OutcomeKind.Success or > Wire.OutcomeKind.Unknown
                || (requiresOwner && wire.Owner is null)
            )
            {
                return null;
            }

            return new OperationOutcome(
                requestId,
                (OutcomeKind)(wire.Kind - 1),
                ReadOptionalNode(wire.Owner),
                wire.HasText ? wire.Text : null,
                ReadNodes(wire.Path),
                wire.Error.Length == 0 ? null : wire.Error
            );
        }

        private SubrangeDifference ReadSubrangeDifference(Wire.Difference wire) =>
            new(
                wire.SubrangeIndex,
                wire.HasSummaries
                    ? ReadList(wire.Summaries, summary => new EntrySummary(
                        ReadEntryName(summary.Name),
                        ReadVersion(summary.Version)
                    ))
                    : null
            );

        private List<StoreEntry> ReadEntries(RepeatedField<Wire.Entry> entries) =>
            ReadList(entries, entry => new StoreEntry(
                ReadEntryName(entry.Name),
                entry.HasText ? entry.Text : null,
                ReadVersion(entry.Version),
                [.. entry.RecentOperationIds.Take(StoreEntry.MaxRecentOperationIds)]
            )
            {
                TombstoneAge = TimeSpan.FromMilliseconds(Math.Clamp(entry.TombstoneAgeMs, 0, MaxTombstoneAgeMs)),
            });

        private EntryName ReadEntryName(Wire.EntryName? name)
        {
            HasFailed |= name is null;
            return name is null ? default : new EntryName(ReadId(name.KeyId), name.Key);
        }

        private EntryVersion ReadVersion(Wire.EntryVersion? version)
        {
            HasFailed |= version is null;
            return version is null ? default : new EntryVersion(version.Counter, version.OperationId);
        }

        private RingId ReadId(ByteString bytes)
        {
            HasFailed |= !TryReadId(bytes, out var id);
            return id;
        }

        private NodeRef? ReadOptionalNode(Wire.NodeRef? node)
        {
            var decoded = ToNodeRef(node);
            HasFailed |= node is not null && decoded is null;
            return decoded;
        }

        private List<NodeRef> ReadNodes(RepeatedField<Wire.NodeRef> nodes) => ReadList(nodes, ReadNode);

        private NodeRef ReadNode(Wire.NodeRef node)
        {
            var decoded = ToNodeRef(node);
            HasFailed |= decoded is null;
            return decoded!;
        }

        private List<TTo> ReadList<TFrom, TTo>(RepeatedField<TFrom> items, Func<TFrom, TTo> read)
        {
            HasFailed |= items.Count > MaxListLength;
            if (HasFailed)
            {
                return [];
            }

            var list = new List<TTo>(items.Count);
            foreach (var item in items)
            {
                list.Add(read(item));
            }

            return list;
        }
    }
}
