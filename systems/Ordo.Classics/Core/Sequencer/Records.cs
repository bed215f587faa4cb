using Ordo.Primitives;

namespace Ordo.Classics.Core.Sequencer;

/// <summary>The durable state of the sequencer. Each record replaces the one before it.</summary>
/// <param name="LastIssuedId">The highest ID that was assigned to a request.</param>
/// <param name="LastRespondedId">The highest ID that was sent to a client.</param>
/// <param name="AcknowledgedIdByPort">The last ID that each server has acknowledged, by port.</param>
internal sealed record SequencerStateRecord(
    long LastIssuedId,
    long LastRespondedId,
    IReadOnlyDictionary<int, long> AcknowledgedIdByPort
)
{
    private const string FormatId = "sequencer/1";

    /// <exception cref="FormatException">The records have another format.</exception>
    public static SequencerStateRecord ReadLatest(IReadOnlyList<byte[]> records)
    {
        Dictionary<int, long> acknowledged = [];
        if (records.Count == 0)
        {
            return new SequencerStateRecord(0, 0, acknowledged);
        }

        var reader = new ByteReader(records[^1]);
        var format = reader.ReadString();
        var lastIssuedId = (long)reader.ReadVarUInt64();
        var lastRespondedId = (long)reader.ReadVarUInt64();
        while (reader is { RemainingBytes: > 0, HasFailed: false })
        {
            var port = (int)reader.ReadVarUInt64();
            acknowledged[port] = (long)reader.ReadVarUInt64();
        }

        return format == FormatId && reader.IsFullyConsumed
            ? new SequencerStateRecord(lastIssuedId, lastRespondedId, acknowledged)
            : throw new FormatException($"The journal's records are not in the expected format {FormatId}.");
    }

    public byte[] ToBytes()
    {
        var writer = new ByteWriter();
        writer.WriteString(FormatId);
        writer.WriteVarUInt64((ulong)LastIssuedId);
        writer.WriteVarUInt64((ulong)LastRespondedId);
        foreach (var (port, id) in AcknowledgedIdByPort)
        {
            writer.WriteVarUInt64((ulong)port);
            writer.WriteVarUInt64((ulong)id);
        }

        return writer.ToArray();
    }
}

/// <summary>The durable state of a server. Each record replaces the one before it.</summary>
/// <param name="LastDeliveredId">The last ID that the server has delivered.</param>
internal sealed record DeliveryServerStateRecord(long LastDeliveredId)
{
    private const string FormatId = "sequencer-server/1";

    /// <exception cref="FormatException">The records have another format.</exception>
    public static DeliveryServerStateRecord ReadLatest(IReadOnlyList<byte[]> records)
    {
        if (records.Count == 0)
        {
            return new DeliveryServerStateRecord(0);
        }

        var reader = new ByteReader(records[^1]);
        var format = reader.ReadString();
        var lastDeliveredId = (long)reader.ReadVarUInt64();
        return format == FormatId && reader.IsFullyConsumed
            ? new DeliveryServerStateRecord(lastDeliveredId)
            : throw new FormatException($"The journal's records are not in the expected format {FormatId}.");
    }

    public byte[] ToBytes()
    {
        var writer = new ByteWriter();
        writer.WriteString(FormatId);
        writer.WriteVarUInt64((ulong)LastDeliveredId);
        return writer.ToArray();
    }
}
