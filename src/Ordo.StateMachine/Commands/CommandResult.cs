using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// The result of one command; fields that its kind does not set are 0. A value, so that executing allocates nothing.
/// </summary>
public readonly record struct CommandResult
{
    private const int MaxFlags = 0b111;
    private const int FormBit = 1 << 7;

    private readonly FoundBy _found;

    private enum FoundBy : byte
    {
        Nothing,
        Number,
        Key,
    }

    public CommandStatus Status { get; init; }

    /// <summary>
    /// Whether this is the answer of an earlier execution, found by its key or by its session's request number.
    /// </summary>
    public bool Repeated
    {
        get => _found != FoundBy.Nothing;
        init =>
            _found =
                !value ? FoundBy.Nothing
                : _found == FoundBy.Key ? FoundBy.Key
                : FoundBy.Number;
    }

    /// <summary>
    /// Whether the key had its answer before this request. It stays as it was when a session's request is sent again.
    /// </summary>
    public bool KeyRepeated
    {
        get => _found == FoundBy.Key;
        init => _found = value ? FoundBy.Key : FoundBy.Nothing;
    }

    /// <summary>create: whether the sequence was there already, just as asked for.</summary>
    public bool Existed { get; init; }

    /// <summary>Whether the command exceeded its user's share of a quota, and not the cluster's quota.</summary>
    public bool IsUserQuota { get; init; }

    /// <summary>
    /// next, publish: the first id or offset given; of a removed name the id that its sequence would have given next.
    /// </summary>
    public long First { get; init; }

    /// <summary>
    /// next, publish: the last id or offset given. create, set: the id before the next one (start − step at first).
    /// </summary>
    public long Last { get; init; }

    /// <summary>create, set: the sequence's first id.</summary>
    public long Start { get; init; }

    /// <summary>next, create, set: the distance from one id to the next.</summary>
    public long Step { get; init; }

    /// <summary>create, set: how long the sequence keeps keys, in milliseconds.</summary>
    public long KeyRetentionMs { get; init; }

    /// <summary>
    /// next, publish with a key: the ordered time, in unix milliseconds, from which on the key is forgotten.
    /// </summary>
    public long KeyExpiresMs { get; init; }

    /// <summary>open session: the session's id.</summary>
    public ulong SessionId { get; init; }

    /// <summary>issue, void: how the numbers are printed, and what their documents are dated.</summary>
    public PrintedForm? Form { get; init; }

    public static CommandResult Of(CommandStatus status) => new() { Status = status };

    /// <summary>Writes the status, the flags, a mask of the fields that are not 0, and those fields.</summary>
    internal void WriteTo(ByteWriter writer)
    {
        writer.Byte((byte)Status);
        // One flag says how it was repeated: what a session keeps was repeated by its key or not at all.
        writer.Byte((byte)((Repeated ? 1 : 0) | (Existed ? 2 : 0) | (IsUserQuota ? 4 : 0)));
        var mask = writer.Length;
        writer.Byte(0);
        var fields = 0;
        fields |= WriteField(writer, First, 1);
        fields |= WriteField(writer, Last, 1 << 1);
        fields |= WriteField(writer, Start, 1 << 2);
        fields |= WriteField(writer, Step, 1 << 3);
        fields |= WriteField(writer, KeyRetentionMs, 1 << 4);
        fields |= WriteField(writer, KeyExpiresMs, 1 << 5);
        fields |= WriteField(writer, (long)SessionId, 1 << 6);
        if (Form is { } form)
        {
            form.WriteTo(writer);
            fields |= FormBit;
        }

        writer.Patch(mask, 1)[0] = (byte)fields;
    }

    internal static CommandResult Read(ref ByteReader reader)
    {
        var status = (CommandStatus)reader.Byte();
        var flags = reader.Byte();
        var mask = reader.Byte();
        var result = new CommandResult
        {
            Status = status,
            KeyRepeated = (flags & 1) != 0,
            Existed = (flags & 2) != 0,
            IsUserQuota = (flags & 4) != 0,
            First = ReadField(ref reader, mask, 1),
            Last = ReadField(ref reader, mask, 1 << 1),
            Start = ReadField(ref reader, mask, 1 << 2),
            Step = ReadField(ref reader, mask, 1 << 3),
            KeyRetentionMs = ReadField(ref reader, mask, 1 << 4),
            KeyExpiresMs = ReadField(ref reader, mask, 1 << 5),
            SessionId = (ulong)ReadField(ref reader, mask, 1 << 6),
            Form = (mask & FormBit) != 0 ? PrintedForm.Read(ref reader) : null,
        };
        if (flags > MaxFlags || status == CommandStatus.None || !Enum.IsDefined(status))
        {
            reader.Fail();
        }

        return result;
    }

    private static int WriteField(ByteWriter writer, long value, int bit)
    {
        if (value == 0)
        {
            return 0;
        }

        writer.Signed(value);
        return bit;
    }

    private static long ReadField(ref ByteReader reader, int mask, int bit) => (mask & bit) != 0 ? reader.Signed() : 0;
}
