using Ordo.Primitives;
using Ordo.Systems.PrimarySequencer.Core;

namespace Ordo.Systems.PrimarySequencer;

/// <summary>Encodes the messages between servers.</summary>
/// <remarks>A message is one byte for its kind, followed by its fields as unsigned LEB128 numbers.</remarks>
internal static class PeerMessageCodec
{
    /// <summary>The longest message is an update, which has four fields and its request IDs.</summary>
    private const int MaxFields = 4 + RoundRobinRequestQueue.MaxBatchSize;

    private enum Kind : byte
    {
        InsertIntoQueue,
        UpdateId,
        UpdateAck,
        Prepare,
        Promise,
        StatusRequest,
        StatusResponse,
        JoinEpoch,
        MulticastRequest,
        MulticastAck,
    }

    public static byte[] Encode(Message message)
    {
        var (kind, fields) = ToFields(message);
        var writer = new ByteWriter();
        writer.WriteByte((byte)kind);
        foreach (var field in fields)
        {
            writer.WriteVarUInt64((ulong)field);
        }

        return writer.ToArray();
    }

    /// <exception cref="FormatException">The message is invalid.</exception>
    public static Message Decode(ReadOnlySpan<byte> body, int serverCount)
    {
        var reader = new ByteReader(body);
        var kind = (Kind)reader.ReadByte();
        Span<long> fields = stackalloc long[MaxFields];
        var count = 0;
        while (reader.RemainingBytes > 0)
        {
            var field = reader.ReadVarUInt64();
            if (reader.HasFailed || field > long.MaxValue || count == MaxFields)
            {
                throw new FormatException($"A message must have at most {MaxFields} fields from 0 to {long.MaxValue}.");
            }

            fields[count++] = (long)field;
        }

        return FromFields(kind, fields[..count], serverCount);
    }

    private static (Kind Kind, long[] Fields) ToFields(Message message) =>
        message switch
        {
            InsertIntoQueueMessage m => (Kind.InsertIntoQueue, [m.View, m.RequestId]),
            UpdateIdMessage m => (
                Kind.UpdateId,
                [m.View, m.LastAssignedId, m.RequestingServerNumber, ToField(m.IsCommitted), .. m.RequestIds]
            ),
            UpdateAck m => (Kind.UpdateAck, [m.View, m.AcknowledgedId, m.LastStoredId]),
            Prepare m => (Kind.Prepare, [m.View]),
            Promise m => (Kind.Promise, [m.View, m.LastStoredId]),
            StatusRequest m => (Kind.StatusRequest, [m.RequesterIncarnation]),
            StatusResponse m => (
                Kind.StatusResponse,
                [m.RequesterIncarnation, ToField(m.HasStoredState), ToField(m.HasPrimary), m.View, m.LastStoredId]
            ),
            JoinEpochMessage m => (Kind.JoinEpoch, [m.Epoch.Number, m.Epoch.BaseId, ToField(m.IsResponse)]),
            MulticastRequest m => (
                Kind.MulticastRequest,
                [m.Epoch.Number, m.Epoch.BaseId, m.SequenceNumber, m.LogicalTime, m.RequestId]
            ),
            MulticastRequestAck m => (
                Kind.MulticastAck,
                [
                    m.Epoch.Number,
                    m.Epoch.BaseId,
                    m.SequenceNumber,
                    m.SenderLogicalTime,
                    m.RequestLogicalTime,
                    m.RequestingServerNumber,
                ]
            ),
            _ => throw new ArgumentException($"{message} is not a message between servers.", nameof(message)),
        };

    private static Message FromFields(Kind kind, ReadOnlySpan<long> fields, int serverCount) =>
        kind switch
        {
            Kind.InsertIntoQueue when fields is [var view, var request] => new InsertIntoQueueMessage(view, request),
            Kind.UpdateId when fields is [> 0 and var view, var id, var requester, var committed, .. var requests] =>
                new UpdateIdMessage(
                    view,
                    id,
                    ToServerNumber(requester, serverCount),
                    requests.ToArray(),
                    committed != 0
                ),
            Kind.UpdateAck when fields is [var view, var id, var lastId] => new UpdateAck(view, id, lastId),
            Kind.Prepare when fields is [> 0 and var view] => new Prepare(view),
            Kind.Promise when fields is [var view, var lastId] => new Promise(view, lastId),
            Kind.StatusRequest when fields is [var incarnation] => new StatusRequest(incarnation),
            Kind.StatusResponse when fields is [var incarnation, var hasState, var hasPrimary, var view, var lastId] =>
                new StatusResponse(incarnation, hasState != 0, hasPrimary != 0, view, lastId),
            Kind.JoinEpoch when fields is [var epoch, var baseId, var isResponse] => new JoinEpochMessage(
                new MulticastEpoch(epoch, baseId),
                isResponse != 0
            ),
            Kind.MulticastRequest when fields is [var epoch, var baseId, var sequence, var time, var request] =>
                new MulticastRequest(new MulticastEpoch(epoch, baseId), sequence, time, request),
            Kind.MulticastAck
                when fields is [var epoch, var baseId, var sequence, var clock, var time, var requester] =>
                new MulticastRequestAck(
                    new MulticastEpoch(epoch, baseId),
                    sequence,
                    clock,
                    time,
                    ToServerNumber(requester, serverCount)
                ),
            _ => throw new FormatException($"The message kind {kind} is unknown, or its fields are invalid."),
        };

    private static long ToField(bool value) => value ? 1 : 0;

    private static int ToServerNumber(long field, int serverCount) =>
        field >= 1 && field <= serverCount ? (int)field : throw new FormatException($"There is no server {field}.");
}
