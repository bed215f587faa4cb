using Ordo.Primitives;

namespace Ordo.Server.Backends.Etcd;

/// <summary>The value of a key of the log: an age, and commands (docs/FORMATS.md, "Keys in etcd").</summary>
/// <remarks>Commands that follow each other differ in a few bytes, and only those are written: etcd keeps each value
/// until somebody compacts it, and flushes small ones faster.</remarks>
internal static class EtcdCommandBatchCodec
{
    private const int MaxCommandsPerBatch = 1 << 15; // A term has 16 bits for the place.
    private const int MaxBatchBytes = 1 << 20; // Of all commands, unless one is alone. etcd takes requests of 1.5 MiB by default.
    private const int MaxDeltaEncodedLength = byte.MaxValue; // A place is one byte.
    private const byte DeltaMarker = 0; // Where the length would stand: no command is empty.

    /// <summary>Takes as many commands out of a queue as one batch holds.</summary>
    public static ReadOnlyMemory<byte> DequeueAndEncode(long clusterTimeMs, Queue<ReadOnlyMemory<byte>> commands)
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

    /// <summary>Fills a list with the commands of a batch; false when it is none.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> value, out long clusterTimeMs, List<ReadOnlyMemory<byte>> commands)
    {
        var reader = new ByteReader(value.Span);
        clusterTimeMs = (long)reader.ReadVarUInt64();
        commands.Clear();
        Memory<byte> buffer = default; // One array for many commands: the collector has fewer to follow.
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
    /// Writes the places where a command differs from the one before it, each with its byte, if that is shorter.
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
