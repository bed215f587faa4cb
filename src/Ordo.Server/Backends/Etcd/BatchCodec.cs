using Ordo.Primitives;

namespace Ordo.Server.Backends.Etcd;

/// <summary>The value of a key of the log: an age, and commands (docs/FORMATS.md, "Keys in etcd").</summary>
/// <remarks>Commands that follow each other differ in a few bytes, and only those are written: etcd keeps each value
/// until somebody compacts it, and flushes small ones faster.</remarks>
internal static class BatchCodec
{
    private const int MostCommands = 1 << 15; // A term has 16 bits for the place.
    private const int MostBytes = 1 << 20; // Of all commands, unless one is alone. etcd takes requests of 1.5 MiB by default.
    private const int LongestPatched = byte.MaxValue; // A place is one byte.
    private const byte Patched = 0; // Where the length would stand: no command is empty.

    /// <summary>Takes as many commands out of a queue as one batch holds.</summary>
    public static ReadOnlyMemory<byte> Write(long ageMs, Queue<ReadOnlyMemory<byte>> commands)
    {
        var value = new ByteWriter();
        value.Var((ulong)ageMs);
        ReadOnlySpan<byte> before = [];
        for (
            int taken = 0, bytes = 0;
            taken < MostCommands && commands.TryPeek(out var next) && (taken == 0 || bytes + next.Length <= MostBytes);
            taken++
        )
        {
            var command = commands.Dequeue().Span;
            if (!TryPatch(value, before, command))
            {
                value.Blob(command);
            }

            bytes += command.Length;
            before = command;
        }

        return value.WrittenMemory;
    }

    /// <summary>Fills a list with the commands of a batch; false when it is none.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> value, out long ageMs, List<ReadOnlyMemory<byte>> commands)
    {
        var reader = new ByteReader(value.Span);
        ageMs = (long)reader.Var();
        commands.Clear();
        Memory<byte> room = default; // One array for many commands: the collector has fewer to follow.
        while (reader.Remaining > 0 && !reader.Failed && commands.Count < MostCommands)
        {
            if (reader.Blob().Length is > Patched and var length)
            {
                commands.Add(value.Slice(reader.Position - length, length));
                continue;
            }

            var patch = reader.Blob();
            if (commands is not [.., { Length: <= LongestPatched } before] || patch.Length % 2 != 0)
            {
                return false;
            }

            room = room.Length >= before.Length ? room : new byte[16 * before.Length];
            var command = room[..before.Length];
            room = room[before.Length..];
            before.CopyTo(command);
            for (; patch is [var place, var changed, ..] && place < command.Length; patch = patch[2..])
            {
                command.Span[place] = changed;
            }

            if (!patch.IsEmpty)
            {
                return false;
            }

            commands.Add(command);
        }

        return reader.IsComplete;
    }

    /// <summary>
    /// Writes the places where a command differs from the one before it, each with its byte, if that is shorter.
    /// </summary>
    private static bool TryPatch(ByteWriter value, ReadOnlySpan<byte> before, ReadOnlySpan<byte> command)
    {
        if (command.Length != before.Length || command.Length > LongestPatched)
        {
            return false;
        }

        Span<byte> patch = stackalloc byte[2 * LongestPatched];
        var length = 0;
        for (var place = 0; place < command.Length; place++)
        {
            if (command[place] != before[place])
            {
                (patch[length++], patch[length++]) = ((byte)place, command[place]);
            }
        }

        if (length >= command.Length)
        {
            return false;
        }

        value.Byte(Patched);
        value.Blob(patch[..length]);
        return true;
    }
}
