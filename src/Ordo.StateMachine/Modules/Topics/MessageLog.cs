using System;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The messages of one topic, which are in the history.</summary>
/// <remarks>
/// Consecutive messages form a <em>segment</em>, whose first offset is their stamp. A trimmed message is
/// unreadable at once, but the history deletes and refunds only whole segments.
/// </remarks>
internal sealed class MessageLog(RecordTracker tracker, ModuleServices services, string topicName)
    : StoredRow<MessageLogRow>(tracker, MessageLogRow.EmptyAt(MessagePosition.Start))
{
    // Segments grow with the topic, because each one takes memory.
    private const int SegmentsPerTopic = 8;
    private const int MaxSegmentBytes = 64 * 1024 * 1024;

    /// <summary>Finding where to trim reads the disk, so a limit is enforced in steps of one percent.</summary>
    private const int StepsPerLimit = 100;
    private const long MaxAgeStepMs = 60_000;

    /// <summary>A timestamp this far in the future is ignored, because it would spoil all later searches.</summary>
    private const long MaxClockSkewMs = 24 * 60 * 60 * 1000;

    private readonly string _scope = $"messages/{topicName}";

    public long FirstOffset => Row.FirstOffset;

    public long NextOffset => Row.End.Offset;

    public long Count => NextOffset - FirstOffset;

    public long SizeBytes => Row.End.Byte - Row.Head.Byte;

    /// <summary>Returns an upper bound for what <see cref="Append"/> adds to the usage.</summary>
    public static QuotaUsage GetUsage(in PublishFields request) =>
        UsageBucket.GetUsage(
            new HistoryCounts { Messages = request.MessageCount },
            request.Payload.Length + (request.MessageCount * MessagePrefix.MaxBytes)
        );

    public void Append(in PublishFields request, ByteWriter scratch, CommandContext context)
    {
        var end = Row.End;
        var segmentBytes = Math.Clamp(SizeBytes / SegmentsPerTopic, services.Limits.MinSegmentBytes, MaxSegmentBytes);
        var segment = end.Byte - Row.Segment.Byte >= segmentBytes ? end : Row.Segment;
        var wasClockWrong =
            Row.MaxPublishedAtMs > Math.Max(context.WallClockMs, context.ClusterTimeMs) + MaxClockSkewMs;
        var maxPublishedAtMs = Math.Max(context.WallClockMs, wasClockWrong ? 0 : Row.MaxPublishedAtMs);

        scratch.Clear();
        Span<Range> records = stackalloc Range[request.MessageCount];
        var reader = new ByteReader(request.Payload);
        foreach (ref var record in records)
        {
            var message = MessageFields.Read(ref reader);
            var prefix = new MessagePrefix(end.Byte, context.ClusterTimeMs, context.WallClockMs, maxPublishedAtMs);
            var start = scratch.Length;
            StoredMessage.Write(scratch, prefix, message);
            record = start..scratch.Length;
            end = new MessagePosition(end.Offset + 1, end.Byte + message.SizeBytes);
        }

        var owner = context.OwnerUserId;
        services.History.AddMessages(_scope, NextOffset, segment.Offset, scratch.WrittenMemory, records, owner);
        var headTimeMs = Count == 0 ? context.ClusterTimeMs : Row.HeadTimeMs;
        Update(new MessageLogRow(FirstOffset, Row.Head, headTimeMs, segment, end, maxPublishedAtMs));
    }

    /// <summary>Lazily reads up to <paramref name="limit"/> messages, starting at a retained offset.</summary>
    public IEnumerable<HistoryItem> Read(long offset, int limit) =>
        limit == 1
            ? [services.History.ReadMessage(_scope, offset)]
            : services.History.ReadMessages(_scope, offset, Math.Min(limit, NextOffset - offset));

    /// <summary>Lists the newest message under a key of the index. The item is deleted with the message.</summary>
    public void IndexLastMessage(ulong key, ReadOnlyMemory<byte> value, ulong owner)
    {
        using var writer = services.History.BeginWriting(_scope, Row.Segment.Offset, owner);
        writer.AddRecord(key, (ulong)NextOffset - 1, value);
    }

    /// <summary>Lazily reads the index items of a key, starting at a retained offset.</summary>
    public IEnumerable<HistoryItem> ScanIndex(ulong key, long offset, bool isDescending) =>
        services.History.Scan(_scope, key, (ulong)offset, isDescending);

    public MessagePrefix ReadPrefix(long offset) => MessagePrefix.Of(services.History.ReadMessage(_scope, offset));

    /// <summary>Returns an offset before which all messages were published before a time.</summary>
    public long FindFirstOffsetSince(long unixMs) => Search(NextOffset, message => message.MaxPublishedAtMs < unixMs);

    /// <summary>Returns the cluster time at which <see cref="TrimToAge"/> is due. The log must not be empty.</summary>
    public long GetExpiryMs(long maxAgeMs) =>
        Row.HeadTimeMs + maxAgeMs + Math.Min(maxAgeMs / StepsPerLimit, MaxAgeStepMs);

    /// <remarks>
    /// The count is exact, but the head follows in steps. Until it does, the size includes some trimmed messages.
    /// </remarks>
    public void TrimToCount(long maxCount)
    {
        var offset = NextOffset - maxCount;
        if (offset <= FirstOffset)
        {
            return;
        }

        Update(Row with { FirstOffset = offset });
        if (offset - Row.Head.Offset > maxCount / StepsPerLimit)
        {
            TrimBefore(offset);
        }
    }

    /// <summary>Trims to 99 percent of a size. The newest message always stays.</summary>
    public void TrimToSize(long maxBytes)
    {
        var firstByte = Row.End.Byte - maxBytes + (maxBytes / StepsPerLimit);
        TrimBefore(Search(NextOffset - 1, message => message.StartByte < firstByte));
    }

    public void TrimToAge(long maxAgeMs, long timeMs) =>
        TrimBefore(Search(NextOffset, message => message.ClusterTimeMs + maxAgeMs <= timeMs));

    /// <summary>
    /// Returns whether <see cref="TrimBefore"/> would delete a whole segment, and so free disk space.
    /// </summary>
    public bool FreesSegment(long beforeOffset)
    {
        if (beforeOffset <= FirstOffset || beforeOffset > NextOffset)
        {
            return false;
        }

        return beforeOffset == NextOffset || services.History.ReadMessage(_scope, beforeOffset).Stamp > FirstOffset;
    }

    /// <summary>Trims any number of messages with at most one read.</summary>
    public void TrimBefore(long offset)
    {
        offset = Math.Max(offset, FirstOffset);
        if (offset == NextOffset)
        {
            services.History.Delete(_scope);
            Update(MessageLogRow.EmptyAt(Row.End));
        }
        else if (offset > Row.Head.Offset)
        {
            var oldest = services.History.ReadMessage(_scope, offset);
            var prefix = MessagePrefix.Of(oldest);
            var head = new MessagePosition(offset, prefix.StartByte);
            services.History.Trim(_scope, oldest.Stamp);
            Update(Row with { FirstOffset = offset, Head = head, HeadTimeMs = prefix.ClusterTimeMs });
        }
    }

    /// <summary>Finds the first message before <paramref name="end"/> that is not too old, or else that end.</summary>
    /// <remarks>This is an exponential search, so its reads are logarithmic in the number of old messages.</remarks>
    private long Search(long end, Func<MessagePrefix, bool> isTooOld)
    {
        var (low, high) = (FirstOffset, end);
        while (low < high)
        {
            var offset = low + Math.Min(low - FirstOffset, (high - low) / 2);
            (low, high) = isTooOld(ReadPrefix(offset)) ? (offset + 1, high) : (low, offset);
        }

        return low;
    }
}
