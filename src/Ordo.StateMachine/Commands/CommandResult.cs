using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// The result of one command; fields that its kind does not set are 0. A value, so that executing allocates nothing.
/// </summary>
public readonly record struct CommandResult
{
    private const int ValidEncodedFlagsMask = 0b111;
    private const int HasNumberTemplateBit = 1 << 7;

    private readonly ReplaySource _replaySource;

    private enum ReplaySource : byte
    {
        None,
        RequestNumber,
        IdempotencyKey,
    }

    public CommandStatus Status { get; init; }

    /// <summary>
    /// Whether this is the answer of an earlier execution, found by its key or by its session's request number.
    /// </summary>
    public bool IsReplayed
    {
        get => _replaySource != ReplaySource.None;
        init =>
            _replaySource =
                !value ? ReplaySource.None
                : _replaySource == ReplaySource.IdempotencyKey ? ReplaySource.IdempotencyKey
                : ReplaySource.RequestNumber;
    }

    /// <summary>
    /// Whether the key had its answer before this request. It stays as it was when a session's request is sent again.
    /// </summary>
    public bool IsReplayedByIdempotencyKey
    {
        get => _replaySource == ReplaySource.IdempotencyKey;
        init => _replaySource = value ? ReplaySource.IdempotencyKey : ReplaySource.None;
    }

    /// <summary>create: whether the sequence was there already, just as asked for.</summary>
    public bool AlreadyExisted { get; init; }

    /// <summary>Whether the command exceeded its user's share of a quota, and not the cluster's quota.</summary>
    public bool IsUserQuotaExceeded { get; init; }

    /// <summary>
    /// next, publish: the first id or offset given; of a removed name the id that its sequence would have given next.
    /// </summary>
    public long FirstIdOrOffset { get; init; }

    /// <summary>
    /// next, publish: the last id or offset given. create, set: the id before the next one (start − step at first).
    /// </summary>
    public long LastIdOrOffset { get; init; }

    /// <summary>create, set: the sequence's first id.</summary>
    public long SequenceStart { get; init; }

    /// <summary>next, create, set: the distance from one id to the next.</summary>
    public long SequenceStep { get; init; }

    /// <summary>create, set: how long the sequence keeps keys, in milliseconds.</summary>
    public long IdempotencyKeyRetentionMs { get; init; }

    /// <summary>
    /// next, publish with a key: the ordered time, in unix milliseconds, from which on the key is forgotten.
    /// </summary>
    public long IdempotencyKeyExpiresAtMs { get; init; }

    /// <summary>open session: the session's id.</summary>
    public ulong SessionId { get; init; }

    /// <summary>issue, void: how the numbers are printed, and what their documents are dated.</summary>
    public NumberTemplate? NumberTemplate { get; init; }

    public static CommandResult FromStatus(CommandStatus status) => new() { Status = status };

    /// <summary>Writes the status, the flags, a mask of the fields that are not 0, and those fields.</summary>
    internal void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)Status);
        // One flag says how it was repeated: what a session keeps was repeated by its key or not at all.
        writer.WriteByte((byte)((IsReplayed ? 1 : 0) | (AlreadyExisted ? 2 : 0) | (IsUserQuotaExceeded ? 4 : 0)));
        var maskOffset = writer.Length;
        writer.WriteByte(0);
        var fieldMask = 0;
        fieldMask |= WriteFieldIfNonZero(writer, FirstIdOrOffset, 1);
        fieldMask |= WriteFieldIfNonZero(writer, LastIdOrOffset, 1 << 1);
        fieldMask |= WriteFieldIfNonZero(writer, SequenceStart, 1 << 2);
        fieldMask |= WriteFieldIfNonZero(writer, SequenceStep, 1 << 3);
        fieldMask |= WriteFieldIfNonZero(writer, IdempotencyKeyRetentionMs, 1 << 4);
        fieldMask |= WriteFieldIfNonZero(writer, IdempotencyKeyExpiresAtMs, 1 << 5);
        fieldMask |= WriteFieldIfNonZero(writer, (long)SessionId, 1 << 6);
        if (NumberTemplate is { } template)
        {
            template.WriteTo(writer);
            fieldMask |= HasNumberTemplateBit;
        }

        writer.GetWrittenSlice(maskOffset, 1)[0] = (byte)fieldMask;
    }

    internal static CommandResult Read(ref ByteReader reader)
    {
        var status = (CommandStatus)reader.ReadByte();
        var flags = reader.ReadByte();
        var mask = reader.ReadByte();
        var result = new CommandResult
        {
            Status = status,
            IsReplayedByIdempotencyKey = (flags & 1) != 0,
            AlreadyExisted = (flags & 2) != 0,
            IsUserQuotaExceeded = (flags & 4) != 0,
            FirstIdOrOffset = ReadFieldIfPresent(ref reader, mask, 1),
            LastIdOrOffset = ReadFieldIfPresent(ref reader, mask, 1 << 1),
            SequenceStart = ReadFieldIfPresent(ref reader, mask, 1 << 2),
            SequenceStep = ReadFieldIfPresent(ref reader, mask, 1 << 3),
            IdempotencyKeyRetentionMs = ReadFieldIfPresent(ref reader, mask, 1 << 4),
            IdempotencyKeyExpiresAtMs = ReadFieldIfPresent(ref reader, mask, 1 << 5),
            SessionId = (ulong)ReadFieldIfPresent(ref reader, mask, 1 << 6),
            NumberTemplate = (mask & HasNumberTemplateBit) != 0 ? NumberTemplate.Read(ref reader) : null,
        };
        if (flags > ValidEncodedFlagsMask || status == CommandStatus.None || !Enum.IsDefined(status))
        {
            reader.MarkFailed();
        }

        return result;
    }

    private static int WriteFieldIfNonZero(ByteWriter writer, long value, int bit)
    {
        if (value == 0)
        {
            return 0;
        }

        writer.WriteVarInt64(value);
        return bit;
    }

    private static long ReadFieldIfPresent(ref ByteReader reader, int mask, int bit) =>
        (mask & bit) != 0 ? reader.ReadVarInt64() : 0;
}
