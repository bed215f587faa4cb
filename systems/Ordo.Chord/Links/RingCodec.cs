using System.Buffers.Binary;
using System.Diagnostics;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Ordo.Chord.Core;
using Ordo.Chord.Core.Keys;
using Ordo.Chord.Core.Messages;
using Ordo.CommandLine;
using Wire = Ordo.Chord.V1;

namespace Ordo.Chord.Links;

/// <summary>
/// The messages between nodes as bytes (ordo/chord/v1/ring.proto), and back; malformed ones give null.
/// </summary>
internal static class RingCodec
{
    private const int IdBytes = RingId.Bits / 8;

    /// <summary>How many nodes, names or entries one message may carry: far more than our own nodes send.</summary>
    private const int MaxListLength = 64 * 1024;

    public static Wire.Envelope Encode(Envelope envelope)
    {
        var wire = new Wire.Envelope { From = ToWire(envelope.From), To = ToWire(envelope.To.Id) };
        wire.Number = envelope.Message switch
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
                wire.LookBehind = EmptyMessage;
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

    /// <summary>The message in an envelope; null when it holds none that a node could have sent.</summary>
    public static RingMessage? Decode(Wire.Envelope wire)
    {
        var decoder = new Decoder();
        var message = decoder.ReadMessage(wire);
        return decoder.HasFailed ? null : message;
    }

    /// <summary>A place as bytes.</summary>
    public static ByteString ToWire(RingId id)
    {
        var bytes = new byte[IdBytes];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, id.High);
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(16), id.Low);
        return UnsafeByteOperations.UnsafeWrap(bytes);
    }

    /// <summary>A place from bytes.</summary>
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

    /// <summary>A node that came; null when it is none.</summary>
    public static NodeRef? ToNode(Wire.NodeRef? node) =>
        node is not null
        && node.Address.Length is > 0 and <= HostAndPort.MaxHostLength + 8
        && TryReadId(node.Id, out var id)
            ? new NodeRef(id, node.Address)
            : null;

    /// <summary>A thousand years: more than any removal is remembered for.</summary>
    private const long MaxTombstoneAgeMs = 1000L * 365 * 24 * 3600 * 1000;

    private static Wire.Empty EmptyMessage { get; } = new();

    private static UnreachableException CreateUnknownMessageError(RingMessage message) =>
        new($"{message.GetType().Name} has no form on the wire.");

    private static void Encode(RingRequest request, Wire.Envelope wire)
    {
        switch (request)
        {
            case Ping:
                wire.Ping = EmptyMessage;
                break;
            case LookupStepRequest lookup:
                wire.AskStep = new Wire.AskStep { Target = ToWire(lookup.Target) };
                break;
            case NeighborsRequest:
                wire.AskNeighbours = EmptyMessage;
                break;
            case NotifyRequest notify:
                wire.Notify = new Wire.Notify { RangeStart = ToWire(notify.RangeStart), IsJoining = notify.IsJoining };
                break;
            case LeaveRequest leaving:
                wire.Leaving = new Wire.Leaving
                {
                    Predecessor = ToWireOrNull(leaving.Predecessor),
                    RangeStart = ToWire(leaving.RangeStart),
                    ConfirmedStart = ToWire(leaving.ConfirmedStart),
                    Successors = { leaving.Successors.Select(ToWire) },
                    Contacts = { leaving.Contacts.Select(ToWire) },
                };
                break;
            case StoreRequest store:
                wire.Hold = new Wire.Hold { Entries = { store.Entries.Select(ToWire) }, IsHandover = store.IsHandover };
                if (store.ReplicaRangeStart is { } from)
                {
                    wire.Hold.ChargeFrom = ToWire(from);
                }

                break;
            case FetchRequest fetch:
                wire.Fetch = new Wire.Fetch { Names = { fetch.Names.Select(ToWire) } };
                break;
            case FetchRangeRequest fetch:
                wire.FetchRange = new Wire.FetchRange
                {
                    From = ToWire(fetch.From),
                    To = ToWire(fetch.To),
                    After = fetch.After is { } after ? ToWire(after) : null,
                };
                break;
            case CompareRequest compare:
                wire.Compare = new Wire.Compare
                {
                    From = ToWire(compare.From),
                    To = ToWire(compare.To),
                    Parts =
                    {
                        compare.Digests.Select(part => new Wire.Digest { Count = part.Count, Sum = part.HashSum }),
                    },
                    IsCharge = compare.AssignsReplica,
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
                wire.Farewell = EmptyMessage;
                break;
            case LookupStepResponse step:
                wire.Step = new Wire.Step
                {
                    Owns = step.OwnsTarget,
                    Predecessor = ToWireOrNull(step.Predecessor),
                    Owners = { step.OwnerCandidates.Select(ToWire) },
                    Closer = { step.ClosestPrecedingNodes.Select(ToWire) },
                };
                break;
            case NeighborsResponse neighbors:
                wire.Neighbours = new Wire.Neighbours
                {
                    Predecessor = ToWireOrNull(neighbors.Predecessor),
                    RangeStart = ToWire(neighbors.RangeStart),
                    ConfirmedStart = ToWire(neighbors.ConfirmedStart),
                    Successors = { neighbors.Successors.Select(ToWire) },
                };
                break;
            case NotifyResponse notified:
                wire.Notified = new Wire.Notified { Predecessor = ToWireOrNull(notified.Predecessor) };
                break;
            case StoreResponse stored:
                wire.Held = new Wire.Held
                {
                    Newer = { stored.NewerEntries.Select(ToWire) },
                    RangeStart = ToWire(stored.RangeStart),
                    IsFull = stored.IsFull,
                    MustKeep = stored.MustKeepCopies,
                };
                break;
            case FetchResponse fetched:
                wire.Fetched = new Wire.Fetched
                {
                    Entries = { fetched.Entries.Select(ToWire) },
                    HasMore = fetched.HasMore,
                };
                break;
            case CompareResponse compared:
                wire.Compared = new Wire.Compared { Differences = { compared.Differences.Select(ToWire) } };
                break;
            default:
                throw CreateUnknownMessageError(response);
        }
    }

    private static Wire.Operation ToWire(Operation operation)
    {
        var wire = new Wire.Operation
        {
            Origin = ToWire(operation.Origin),
            Kind = (Wire.OperationKind)(operation.Kind + 1),
            Key = operation.Key,
            Place = ToWire(operation.KeyId),
            Stamp = operation.OperationId,
            IsAtOwner = operation.IsAddressedToOwner,
            IsRepeat = operation.IsRetry,
        };
        if (operation.Text is not null)
        {
            wire.Text = operation.Text;
        }

        foreach (var node in operation.Path)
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
            Problem = outcome.Error ?? "",
        };
        if (outcome.Text is not null)
        {
            wire.Text = outcome.Text;
        }

        foreach (var node in outcome.Path)
        {
            wire.Path.Add(ToWire(node));
        }

        return wire;
    }

    private static Wire.NodeRef? ToWireOrNull(NodeRef? node) => node is null ? null : ToWire(node);

    private static Wire.EntryName ToWire(EntryName name)
    {
        var wire = new Wire.EntryName { Place = ToWire(name.KeyId) };
        if (name.Key is not null)
        {
            wire.Key = name.Key;
        }

        return wire;
    }

    private static Wire.EntryVersion ToWire(EntryVersion version) =>
        new() { Counter = version.Counter, Stamp = version.OperationId };

    private static Wire.Entry ToWire(StoreEntry entry)
    {
        var wire = new Wire.Entry
        {
            Name = ToWire(entry.Name),
            Version = ToWire(entry.Version),
            Earlier = { entry.RecentOperationIds },
            AgeMs = (long)entry.TombstoneAge.TotalMilliseconds,
        };
        if (entry.Text is not null)
        {
            wire.Text = entry.Text;
        }

        return wire;
    }

    private static Wire.Difference ToWire(SubrangeDifference difference)
    {
        var wire = new Wire.Difference { Part = difference.SubrangeIndex, IsTold = difference.Summaries is not null };
        foreach (var summary in difference.Summaries ?? [])
        {
            wire.Holds.Add(new Wire.Summary { Name = ToWire(summary.Name), Version = ToWire(summary.Version) });
        }

        return wire;
    }

    /// <summary>Reads one message; remembers whether something in it was wrong.</summary>
    private sealed class Decoder
    {
        public bool HasFailed { get; private set; }

        public RingMessage? ReadMessage(Wire.Envelope wire) =>
            wire.MessageCase switch
            {
                Wire.Envelope.MessageOneofCase.Ping => new Ping(wire.Number),
                Wire.Envelope.MessageOneofCase.Pong => new Pong(wire.Number),
                Wire.Envelope.MessageOneofCase.NotOnRing => new NotOnRingResponse(wire.Number),
                Wire.Envelope.MessageOneofCase.AskStep => new LookupStepRequest(
                    wire.Number,
                    ReadId(wire.AskStep.Target)
                ),
                Wire.Envelope.MessageOneofCase.Step => new LookupStepResponse(
                    wire.Number,
                    wire.Step.Owns,
                    ReadOptionalNode(wire.Step.Predecessor),
                    ReadNodes(wire.Step.Owners),
                    ReadNodes(wire.Step.Closer)
                ),
                Wire.Envelope.MessageOneofCase.AskNeighbours => new NeighborsRequest(wire.Number),
                Wire.Envelope.MessageOneofCase.Neighbours => new NeighborsResponse(
                    wire.Number,
                    ReadOptionalNode(wire.Neighbours.Predecessor),
                    ReadId(wire.Neighbours.RangeStart),
                    ReadId(wire.Neighbours.ConfirmedStart),
                    ReadNodes(wire.Neighbours.Successors)
                ),
                Wire.Envelope.MessageOneofCase.Notify => new NotifyRequest(
                    wire.Number,
                    ReadId(wire.Notify.RangeStart),
                    wire.Notify.IsJoining
                ),
                Wire.Envelope.MessageOneofCase.Notified => new NotifyResponse(
                    wire.Number,
                    ReadOptionalNode(wire.Notified.Predecessor)
                ),
                Wire.Envelope.MessageOneofCase.LookBehind => new SuccessorChangedMessage(),
                Wire.Envelope.MessageOneofCase.Leaving => new LeaveRequest(
                    wire.Number,
                    ReadOptionalNode(wire.Leaving.Predecessor),
                    ReadId(wire.Leaving.RangeStart),
                    ReadId(wire.Leaving.ConfirmedStart),
                    ReadNodes(wire.Leaving.Successors),
                    ReadNodes(wire.Leaving.Contacts)
                ),
                Wire.Envelope.MessageOneofCase.Farewell => new LeaveResponse(wire.Number),
                Wire.Envelope.MessageOneofCase.Operation => ReadOperation(wire.Number, wire.Operation),
                Wire.Envelope.MessageOneofCase.Outcome => ReadOutcome(wire.Number, wire.Outcome),
                _ => ReadStoreMessage(wire),
            };

        private RingMessage? ReadStoreMessage(Wire.Envelope wire) =>
            wire.MessageCase switch
            {
                Wire.Envelope.MessageOneofCase.Hold => new StoreRequest(
                    wire.Number,
                    ReadEntries(wire.Hold.Entries),
                    wire.Hold.HasChargeFrom ? ReadId(wire.Hold.ChargeFrom) : null,
                    wire.Hold.IsHandover
                ),
                Wire.Envelope.MessageOneofCase.Held => new StoreResponse(
                    wire.Number,
                    ReadEntries(wire.Held.Newer),
                    ReadId(wire.Held.RangeStart),
                    wire.Held.IsFull,
                    wire.Held.MustKeep
                ),
                Wire.Envelope.MessageOneofCase.Fetch => new FetchRequest(
                    wire.Number,
                    ReadList(wire.Fetch.Names, ReadName)
                ),
                Wire.Envelope.MessageOneofCase.FetchRange => new FetchRangeRequest(
                    wire.Number,
                    ReadId(wire.FetchRange.From),
                    ReadId(wire.FetchRange.To),
                    wire.FetchRange.After is { } after ? ReadName(after) : null
                ),
                Wire.Envelope.MessageOneofCase.Fetched => new FetchResponse(
                    wire.Number,
                    ReadEntries(wire.Fetched.Entries),
                    wire.Fetched.HasMore
                ),
                Wire.Envelope.MessageOneofCase.Compare => new CompareRequest(
                    wire.Number,
                    ReadId(wire.Compare.From),
                    ReadId(wire.Compare.To),
                    ReadList(wire.Compare.Parts, part => new RangeDigest(part.Count, part.Sum)),
                    wire.Compare.IsCharge
                ),
                Wire.Envelope.MessageOneofCase.Compared => new CompareResponse(
                    wire.Number,
                    ReadList(wire.Compared.Differences, ReadDifference)
                ),
                _ => null,
            };

        private Operation? ReadOperation(ulong requestId, Wire.Operation wire)
        {
            var requiresText = wire.Kind is Wire.OperationKind.Save or Wire.OperationKind.Put;
            if (
                wire.Kind is < Wire.OperationKind.Locate or > Wire.OperationKind.Remove
                || requiresText != wire.HasText
                || ToNode(wire.Origin) is not { } origin
            )
            {
                return null;
            }

            return new Operation(
                origin,
                requestId,
                (OperationKind)(wire.Kind - 1),
                wire.Key,
                ReadId(wire.Place),
                wire.HasText ? wire.Text : null,
                wire.Stamp,
                ReadNodes(wire.Path),
                wire.IsAtOwner,
                wire.IsRepeat
            );
        }

        private OperationOutcome? ReadOutcome(ulong requestId, Wire.Outcome wire)
        {
            var requiresOwner =
                wire.Kind is Wire.OutcomeKind.Done or Wire.OutcomeKind.Exists or Wire.OutcomeKind.Absent;
            if (
                wire.Kind is < Wire.OutcomeKind.Done or > Wire.OutcomeKind.Unknown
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
                wire.Problem.Length == 0 ? null : wire.Problem
            );
        }

        private SubrangeDifference ReadDifference(Wire.Difference wire) =>
            new(
                wire.Part,
                wire.IsTold
                    ? ReadList(wire.Holds, summary => new EntrySummary(
                        ReadName(summary.Name),
                        ReadVersion(summary.Version)
                    ))
                    : null
            );

        private List<StoreEntry> ReadEntries(RepeatedField<Wire.Entry> entries) =>
            ReadList(entries, entry => new StoreEntry(
                ReadName(entry.Name),
                entry.HasText ? entry.Text : null,
                ReadVersion(entry.Version),
                [.. entry.Earlier.Take(StoreEntry.MaxRecentOperations)]
            )
            {
                TombstoneAge = TimeSpan.FromMilliseconds(Math.Clamp(entry.AgeMs, 0, MaxTombstoneAgeMs)),
            });

        private EntryName ReadName(Wire.EntryName? name)
        {
            HasFailed |= name is null;
            return name is null ? default : new EntryName(ReadId(name.Place), name.HasKey ? name.Key : null);
        }

        private EntryVersion ReadVersion(Wire.EntryVersion? version)
        {
            HasFailed |= version is null;
            return version is null ? default : new EntryVersion(version.Counter, version.Stamp);
        }

        private RingId ReadId(ByteString bytes)
        {
            HasFailed |= !TryReadId(bytes, out var id);
            return id;
        }

        private NodeRef? ReadOptionalNode(Wire.NodeRef? node)
        {
            var decoded = ToNode(node);
            HasFailed |= node is not null && decoded is null;
            return decoded;
        }

        private List<NodeRef> ReadNodes(RepeatedField<Wire.NodeRef> nodes) => ReadList(nodes, ReadNode);

        private NodeRef ReadNode(Wire.NodeRef node)
        {
            var decoded = ToNode(node);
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
