using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Cli.Backups.Format4;

/// <summary>One record of the working state.</summary>
/// <param name="Bytes">One byte for the kind of the record within its section, and then the fields.</param>
internal sealed record StateRecord(string Section, byte[] Bytes)
{
    public RecordType Type => new(Section, Bytes[0]);

    public ByteReader ReadFields() => new(Bytes.AsSpan(1));

    /// <summary>Replaces some bytes of the fields. The offsets are positions of <see cref="ReadFields"/>.</summary>
    public StateRecord ReplaceFields(int start, int end, ReadOnlySpan<byte> replacement)
    {
        Backup.RequireIntact(start <= end && end < Bytes.Length);
        return this with { Bytes = [.. Bytes.AsSpan(0, 1 + start), .. replacement, .. Bytes.AsSpan(1 + end)] };
    }
}

/// <summary>The types of records that the conversion changes or reads, as state format 22 numbers them.</summary>
internal readonly record struct RecordType(string Section, byte Kind)
{
    public static RecordType Progress => new("core", 1);
    public static RecordType MemoryBudget => new("quotas", 1);
    public static RecordType DiskBudget => new("quotas", 3);
    public static RecordType Scope => new("history", 2);
    public static RecordType Bucket => new("history", 3);
    public static RecordType Session => new("sessions", 1);
    public static RecordType User => new("access", 1);
    public static RecordType Register => new("registers", 1);
    public static RecordType Topic => new("topics", 1);
    public static RecordType SkippedMessage => new("topics", 4);
    public static RecordType Checkpoint => new("topics", 5);
}
