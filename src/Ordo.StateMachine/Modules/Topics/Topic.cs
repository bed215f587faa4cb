using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>One topic in memory. Only <see cref="TopicTable"/> and <see cref="ConsumerTable"/> change it.</summary>
internal sealed class Topic(TopicRow row)
{
    /// <summary>How many messages before the result of a search by time are checked for a later timestamp.</summary>
    private const int MaxReorderedMessages = 1000;

    /// <summary>The topic's snapshot record. Code that changes it must also update the state's content hash.</summary>
    public TopicRow Row = row;

    public RecordLog Messages { get; } = new();

    /// <summary>The consumers, by name.</summary>
    public SortedDictionary<string, ConsumerState> Consumers { get; } = new(StringComparer.Ordinal);

    /// <summary>
    /// The total size of the topic's messages and checkpoints, per owner. When the topic is removed, these totals are
    /// subtracted from the owners' quota usage, so the messages need not be read.
    /// </summary>
    public Dictionary<ulong, long> SizeBytesByOwnerUserId { get; } = [];

    /// <summary>The messages that replicas must not apply, each with the ID of the user who skipped it, or 0.</summary>
    public SortedDictionary<long, ulong> OwnersBySkippedOffset { get; } = [];

    /// <summary>Up to two of the most recent checkpoints, the older one first.</summary>
    public List<Checkpoint> Checkpoints { get; } = [];

    /// <summary>
    /// The checkpoint whose upload has not been completed by a <see cref="SealCheckpointCommand"/> yet, or null.
    /// </summary>
    public Checkpoint? UploadingCheckpoint { get; set; }

    public IdempotencyKeyTable? IdempotencyKeys { get; private set; }

    /// <summary>
    /// When the oldest message expires. Null if the topic is empty, has no age limit, or must keep that message for
    /// replicas.
    /// </summary>
    public ExpiryQueueEntry? NextMessageExpiry { get; set; }

    /// <summary>The seed of the record hashes. It makes equal records of different topics hash differently.</summary>
    public ulong HashSeed { get; } = IdempotencyKeyTable.ComputeHashSeed(GetIdempotencyScopeName(row.Name));

    /// <summary>
    /// The sum of the hashes of the topic's records, excluding <see cref="Row"/> and the idempotency keys. When the
    /// topic is removed, this sum is subtracted from the state's content hash.
    /// </summary>
    public ulong RecordHashSum { get; set; }

    /// <summary>The offset of the last published message, or 0 if nothing has been published.</summary>
    public long LastOffset => Messages.NextOffset - 1;

    /// <summary>
    /// The size of this topic's messages and checkpoints, in bytes.
    /// </summary>
    public long SizeBytes =>
        Messages.SizeBytes
        + Checkpoints.Sum(static checkpoint => checkpoint.SizeBytes)
        + (UploadingCheckpoint?.SizeBytes ?? 0);

    /// <summary>
    /// The highest offset that may be trimmed. A replica that starts from the older checkpoint needs all later
    /// messages, so they are kept regardless of retention and quotas.
    /// </summary>
    public long MaxTrimmableOffset =>
        Checkpoints.Count > 0 ? Checkpoints[0].LastCoveredOffset
        : Row.Retention.RequireCheckpoint ? 0
        : long.MaxValue;

    public TopicReference Reference => new(Row.Name, Row.Id);

    public long GetPublishedAtMs(long offset) => StoredMessage.ReadPublishedAtMs(Messages[offset].Span);

    /// <summary>Returns a cursor with an offset and a topic ID. An invalid cursor stays invalid.</summary>
    public TopicCursor Resolve(TopicStart start) =>
        start switch
        {
            TopicStart.At(var (id, offset)) => new(id == 0 ? Row.Id : id, offset == 0 ? Messages.FirstOffset : offset),
            TopicStart.Last last => new(Row.Id, Messages.NextOffset - Math.Min(last.Count, Messages.Count)),
            TopicStart.Since since => new(Row.Id, FindFirstOffsetSince(since.UnixMs)),
            _ => throw new UnreachableException(),
        };

    public CursorError ValidateCursor(TopicCursor cursor) =>
        cursor switch
        {
            _ when cursor.TopicId != 0 && cursor.TopicId != Row.Id => CursorError.TopicIdMismatch,
            _ when cursor.NextOffset < Messages.FirstOffset => CursorError.Trimmed,
            _ when cursor.NextOffset > Messages.NextOffset => CursorError.BeyondEnd,
            _ => CursorError.None,
        };

    public IdempotencyKeyTable GetOrCreateIdempotencyKeys() =>
        IdempotencyKeys ??= new IdempotencyKeyTable(GetIdempotencyScopeName(Row.Name), Row.OwnerUserId);

    /// <summary>
    /// Returns the name under which a topic's idempotency keys are stored. A topic and a sequence may have the same
    /// name, so a leading slash keeps their keys apart. No resource name can contain a slash.
    /// </summary>
    private static string GetIdempotencyScopeName(string name) => "/" + name;

    /// <remarks>
    /// Timestamps are only roughly sorted, because each member stamps the messages that it receives. The binary search
    /// can therefore end too late, and a scan of the preceding messages corrects it.
    /// </remarks>
    private long FindFirstOffsetSince(long unixMs)
    {
        var first = Messages.FirstOffset;
        var found = first + Messages.CountFirstWhile(index => GetPublishedAtMs(first + index) < unixMs);
        var offset = Math.Max(first, found - MaxReorderedMessages);
        while (offset < found && GetPublishedAtMs(offset) < unixMs)
        {
            offset++;
        }

        return offset;
    }
}
