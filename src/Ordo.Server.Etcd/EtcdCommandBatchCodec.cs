using Ordo.Primitives;

namespace Ordo.Server.Etcd;

/// <summary>
/// Encodes a batch of commands and its timestamp as an etcd value. See "Keys in etcd" in
/// <c>docs/internals/formats.md</c>.
/// </summary>
/// <remarks>
/// Consecutive commands often differ in only a few bytes, so this codec stores only the differences. Small values
/// matter because etcd flushes them faster and keeps every value until a compaction.
/// </remarks>
internal static class EtcdCommandBatchCodec
{
    /// <summary>
    /// The most commands in one batch. The etcd backend stores a command's offset within its batch in the low 16 bits
    /// of the log entry's term, so every offset must fit there.
    /// </summary>
    private const int MaxCommandsPerBatch = 1 << 15;

    /// <summary>
    /// The most bytes of commands in one batch, chosen to stay below etcd's default request limit of 1.5 MiB. A single
    /// command that is larger than this constant is sent in a batch of its own.
    /// </summary>
    private const int MaxBatchBytes = 1 << 20;

    /// <summary>
    /// The length of the longest command that can be delta-encoded. A delta stores the offset of each changed byte in
    /// one byte, so it cannot describe longer commands.
    /// </summary>
    private const int MaxDeltaEncodedLength = byte.MaxValue;

    /// <summary>
    /// The byte that marks a delta-encoded command. It is written where the command's length would be. No command is
    /// empty, so the marker cannot be mistaken for a length.
    /// </summary>
    private const byte DeltaMarker = 0;

    /// <summary>Dequeues and encodes as many commands as fit into one batch.</summary>
    public static ReadOnlyMemory<byte> DequeueBatch(long clusterTimeMs, Queue<ReadOnlyMemory<byte>> commands)
    {
        var writer = new ByteWriter();
        writer.WriteVarUInt64((ulong)clusterTimeMs);
        ReadOnlySpan<byte> previous = [];
        for (
            int count = 0, bytes = 0;
            count < MaxCommandsPerBatch
                && commands.TryPeek(out var next)
                && (count == 0 || bytes + next.Length <= MaxBatchBytes);
            count++
        )
        {
            var command = commands.Dequeue().Span;
            if (!TryWriteDelta(writer, previous, command))
            {
                writer.WriteLengthPrefixedBytes(command);
            }

            bytes += command.Length;
            previous = command;
        }

        return writer.WrittenMemory;
    }

    /// <summary>Decodes the commands of a batch into a list. Returns false if the value is malformed.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> value, out long clusterTimeMs, List<ReadOnlyMemory<byte>> commands)
    {
        var reader = new ByteReader(value.Span);
        clusterTimeMs = (long)reader.ReadVarUInt64();
        commands.Clear();
        Memory<byte> buffer = default; // Several commands share one array to reduce garbage collection.
        while (reader.RemainingBytes > 0 && !reader.HasFailed && commands.Count < MaxCommandsPerBatch)
        {
            if (reader.ReadLengthPrefixedBytes().Length is > DeltaMarker and var length)
            {
                commands.Add(value.Slice(reader.Position - length, length));
                continue;
            }

            var patch = reader.ReadLengthPrefixedBytes();
            if (commands is not [.., { Length: <= MaxDeltaEncodedLength } previous] || patch.Length % 2 != 0)
            {
                return false;
            }

            buffer = buffer.Length >= previous.Length ? buffer : new byte[16 * previous.Length];
            var command = buffer[..previous.Length];
            buffer = buffer[previous.Length..];
            previous.CopyTo(command);
            for (; patch is [var offset, var newByte, ..] && offset < command.Length; patch = patch[2..])
            {
                command.Span[offset] = newByte;
            }

            if (!patch.IsEmpty)
            {
                return false;
            }

            commands.Add(command);
        }

        return reader.IsFullyConsumed;
    }

    /// <summary>
    /// Writes the offset and value of each byte that differs from the previous command, if that saves space.
    /// </summary>
    private static bool TryWriteDelta(ByteWriter writer, ReadOnlySpan<byte> previous, ReadOnlySpan<byte> command)
    {
        if (command.Length != previous.Length || command.Length > MaxDeltaEncodedLength)
        {
            return false;
        }

        Span<byte> patch = stackalloc byte[2 * MaxDeltaEncodedLength];
        var length = 0;
        for (var offset = 0; offset < command.Length; offset++)
        {
            if (command[offset] != previous[offset])
            {
                (patch[length++], patch[length++]) = ((byte)offset, command[offset]);
            }
        }

        if (length >= command.Length)
        {
            return false;
        }

        writer.WriteByte(DeltaMarker);
        writer.WriteLengthPrefixedBytes(patch[..length]);
        return true;
    }
}
