using Ordo.Primitives;

namespace Ordo.Classics.Core.Sequencer;

/// <summary>The durable state of the sequencer. Each record replaces the one before it.</summary>
/// <param name="LastIssued">The highest ID that was assigned to a request.</param>
/// <param name="LastAnswered">The highest ID that was sent to a client.</param>
/// <param name="Acknowledged">The last ID that each server has acknowledged, by port.</param>
internal sealed record SequencerRecord(long LastIssued, long LastAnswered, IReadOnlyDictionary<int, long> Acknowledged)
{
    private const string Format = "sequencer/1";

    /// <exception cref="FormatException">The records have another format.</exception>
    public static SequencerRecord Read(IReadOnlyList<byte[]> records)
    {
        Dictionary<int, long> acknowledged = [];
        if (records.Count == 0)
        {
            return new SequencerRecord(0, 0, acknowledged);
        }

        var reader = new ByteReader(records[^1]);
        var format = reader.Text();
        var lastIssued = (long)reader.Var();
        var lastAnswered = (long)reader.Var();
        while (reader is { Remaining: > 0, Failed: false })
        {
            var port = (int)reader.Var();
            acknowledged[port] = (long)reader.Var();
        }

        return format == Format && reader.IsComplete
            ? new SequencerRecord(lastIssued, lastAnswered, acknowledged)
            : throw new FormatException($"The records do not have the format {Format}.");
    }

    public byte[] ToBytes()
    {
        var writer = new ByteWriter();
        writer.Text(Format);
        writer.Var((ulong)LastIssued);
        writer.Var((ulong)LastAnswered);
        foreach (var (port, id) in Acknowledged)
        {
            writer.Var((ulong)port);
            writer.Var((ulong)id);
        }

        return writer.ToArray();
    }
}

/// <summary>The durable state of a server. Each record replaces the one before it.</summary>
/// <param name="Delivered">The last ID that the server has delivered.</param>
internal sealed record ServerRecord(long Delivered)
{
    private const string Format = "sequencer-server/1";

    /// <exception cref="FormatException">The records have another format.</exception>
    public static ServerRecord Read(IReadOnlyList<byte[]> records)
    {
        if (records.Count == 0)
        {
            return new ServerRecord(0);
        }

        var reader = new ByteReader(records[^1]);
        var format = reader.Text();
        var delivered = (long)reader.Var();
        return format == Format && reader.IsComplete
            ? new ServerRecord(delivered)
            : throw new FormatException($"The records do not have the format {Format}.");
    }

    public byte[] ToBytes()
    {
        var writer = new ByteWriter();
        writer.Text(Format);
        writer.Var((ulong)Delivered);
        return writer.ToArray();
    }
}
