using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;

namespace Ordo.StateMachine;

/// <summary>One topic in memory. Only <see cref="TopicTable"/> and <see cref="ConsumerTable"/> change it.</summary>
internal sealed class Topic : StoredRow<TopicRow>
{
    /// <summary>How many messages before the result of a search by time are checked for a later timestamp.</summary>
    private const int MaxReorderedMessages = 1000;

    private readonly RecordTracker _scope;
    private readonly List<Checkpoint> _checkpoints = [];

    public Topic(RecordTracker tracker, TopicRow row)
        : base(tracker, row)
    {
        KeyScope = "/" + row.Name;
        _scope = tracker.CreateScope(RecordTracker.ComputeHashSeed(KeyScope));
        Messages = new RecordLog(_scope, StoredMessage.GetCharge, row.FirstRetainedOffset);
        Consumers = new(_scope, StringComparer.Ordinal);
        SkippedMessages = new(_scope);
    }

    public RecordLog Messages { get; }

    /// <summary>The consumers, by name.</summary>
    public RowTable<string, ConsumerState> Consumers { get; }

    public SortedRows<SkippedMessageRow> SkippedMessages { get; }

    /// <summary>Up to two of the most recent checkpoints, the older one first.</summary>
    public IReadOnlyList<Checkpoint> Checkpoints => _checkpoints;

    /// <summary>
    /// The checkpoint whose upload has not been completed by a <see cref="SealCheckpointCommand"/> yet, or null.
    /// </summary>
    public Checkpoint? UploadingCheckpoint { get; private set; }

    /// <summary>
    /// The name under which the history stores the topic's idempotency keys. A topic and a sequence may have the same
    /// name, so a leading slash keeps their keys apart. No resource name can contain a slash.
    /// </summary>
    public string KeyScope { get; }

    /// <summary>
    /// When the oldest message expires. Null if the topic is empty, has no age limit, or must keep that message for
    /// replicas.
    /// </summary>
    public ExpiryQueueEntry? NextMessageExpiry { get; set; }

    /// <summary>The seed of the record hashes. It makes equal records of different topics hash differently.</summary>
    public ulong HashSeed => _scope.HashSeed;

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
        Row.Retention.RequireCheckpoint ? _checkpoints.FirstOrDefault()?.LastCoveredOffset ?? 0 : long.MaxValue;

    /// <summary>Whether a checkpoint replaces the messages up to <see cref="MaxTrimmableOffset"/>.</summary>
    public bool IsCheckpointed => Row.Retention.RequireCheckpoint && Checkpoints.Count > 0;

    public TopicReference Reference => new(Row.Name, Row.Id);

    public long GetPublishedAtMs(long offset) => StoredMessage.ReadPublishedAtMs(Messages[offset].Span);

    public bool IsSkipped(long offset) => SkippedMessages.Rows.Contains(new SkippedMessageRow { Offset = offset });

    public void RemoveOldestMessages(int count)
    {
        Messages.RemoveFirst(count);
        Update(Row with { FirstRetainedOffset = Messages.FirstOffset });
        while (SkippedMessages.Rows is [var oldest, ..] && oldest.Offset < Messages.FirstOffset)
        {
            SkippedMessages.Remove(oldest);
        }

        // Without RequireCheckpoint, trimming can pass a checkpoint, which makes it useless.
        while (_checkpoints is [var checkpoint, ..] && checkpoint.LastCoveredOffset < Messages.FirstOffset - 1)
        {
            RemoveOldestCheckpoint();
        }
    }

    public void AddCheckpointPart(ulong uploadId, byte[] record)
    {
        UploadingCheckpoint ??= new Checkpoint(_scope.CreateScope(HashSeed), uploadId);
        UploadingCheckpoint.AddPart(record);
    }

    public void CompleteUpload(long lastCoveredOffset)
    {
        var upload = UploadingCheckpoint ?? throw new UnreachableException("No checkpoint is being uploaded.");
        upload.Seal(lastCoveredOffset);
        UploadingCheckpoint = null;
        _checkpoints.Add(upload);
        if (_checkpoints.Count > 2)
        {
            RemoveOldestCheckpoint();
        }
    }

    public void DiscardUpload()
    {
        UploadingCheckpoint?.Delete();
        UploadingCheckpoint = null;
    }

    public override void Delete()
    {
        _scope.DeleteScope();
        base.Delete();
    }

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

    private void RemoveOldestCheckpoint()
    {
        _checkpoints[0].Delete();
        _checkpoints.RemoveAt(0);
    }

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
