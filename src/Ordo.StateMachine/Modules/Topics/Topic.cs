using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;

namespace Ordo.StateMachine;

/// <summary>One topic. Only <see cref="TopicTable"/> and <see cref="ConsumerTable"/> change it.</summary>
internal sealed class Topic : StoredRow<TopicRow>
{
    private readonly RecordTracker _scope;
    private readonly HistoryModule _history;
    private readonly OptionalRow<CheckpointRow> _olderCheckpoint;
    private readonly OptionalRow<CheckpointRow> _newestCheckpoint;
    private readonly OptionalRow<CheckpointRow> _upload;

    public Topic(ModuleServices services, TopicRow row)
        : base(services.Tracker, row)
    {
        KeyScope = "/" + row.Name;
        _scope = services.Tracker.CreateScope(RecordTracker.ComputeHashSeed(KeyScope));
        _history = services.History;
        _olderCheckpoint = new(_scope);
        _newestCheckpoint = new(_scope);
        _upload = new(_scope);
        Messages = new MessageLog(_scope, services, row.Name);
        Consumers = new(_scope, StringComparer.Ordinal);
        SkippedMessages = new(_scope);
    }

    public MessageLog Messages { get; }

    /// <summary>The consumers, by name.</summary>
    public RowTable<string, ConsumerState> Consumers { get; }

    public SortedRows<SkippedMessageRow> SkippedMessages { get; }

    /// <summary>Up to two complete checkpoints, the older one first, followed by the <see cref="Upload"/>.</summary>
    public IEnumerable<CheckpointRow> Checkpoints =>
        new[] { _olderCheckpoint.Row, _newestCheckpoint.Row, Upload }.OfType<CheckpointRow>();

    /// <summary>The checkpoint that no <see cref="SealCheckpointCommand"/> has completed yet, or null.</summary>
    public CheckpointRow? Upload => _upload.Row;

    /// <summary>The last offset that the newest complete checkpoint covers, or 0 if there is none.</summary>
    public long CheckpointOffset => _newestCheckpoint.Row?.LastCoveredOffset ?? 0;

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

    /// <summary>The size of this topic's messages and checkpoints, in bytes.</summary>
    public long SizeBytes => Messages.SizeBytes + Checkpoints.Sum(static checkpoint => checkpoint.SizeBytes);

    /// <summary>
    /// The lowest offset that must not be trimmed. A replica that starts from the older checkpoint needs all later
    /// messages, so they are kept regardless of the retention limits.
    /// </summary>
    public long KeepFromOffset => (Row.Retention.RequireCheckpoint ? OldestCheckpointOffset : LastOffset) + 1;

    public TopicReference Reference => new(Row.Name, Row.Id);

    private long OldestCheckpointOffset => _olderCheckpoint.Row?.LastCoveredOffset ?? CheckpointOffset;

    public bool IsSkipped(long offset) => SkippedMessages.Rows.Contains(new SkippedMessageRow { Offset = offset });

    public void TrimBefore(long offset)
    {
        Messages.TrimBefore(Math.Min(offset, KeepFromOffset));
        RemoveRowsOfTrimmedMessages();
    }

    /// <summary>Trims the messages that exceed a retention limit.</summary>
    /// <param name="timeMs">The cluster time, or null to ignore the age limit.</param>
    public void ApplyRetention(long? timeMs)
    {
        var retention = Row.Retention;
        if (retention.MaxMessages > 0)
        {
            Messages.TrimToCount(retention.MaxMessages, KeepFromOffset);
        }

        if (retention.MaxAgeMs > 0 && timeMs is { } nowMs)
        {
            Messages.TrimToAge(retention.MaxAgeMs, nowMs, KeepFromOffset);
        }

        if (retention.MaxBytes > 0 && Messages.SizeBytes > retention.MaxBytes)
        {
            Messages.TrimToSize(retention.MaxBytes, KeepFromOffset);
        }

        RemoveRowsOfTrimmedMessages();
    }

    /// <summary>Stores the progress of an upload. A complete checkpoint replaces the older one of two.</summary>
    public void SetCheckpoint(CheckpointRow checkpoint)
    {
        if (checkpoint.LastCoveredOffset == 0)
        {
            _upload.Set(checkpoint);
            return;
        }

        DeleteCheckpoint(_olderCheckpoint);
        _olderCheckpoint.Set(_newestCheckpoint.Row);
        _newestCheckpoint.Set(checkpoint);
        _upload.Set(null);
    }

    public void DiscardUpload() => DeleteCheckpoint(_upload);

    public override void Delete()
    {
        Messages.TrimBefore(Messages.NextOffset);
        Array.ForEach([_olderCheckpoint, _newestCheckpoint, _upload], DeleteCheckpoint);
        _history.Delete(KeyScope);
        _scope.DeleteScope();
        base.Delete();
    }

    /// <summary>Returns a cursor with an offset and a topic ID. An invalid cursor stays invalid.</summary>
    public TopicCursor Resolve(TopicStart start) =>
        start switch
        {
            TopicStart.At(var (id, offset)) => new(id == 0 ? Row.Id : id, offset == 0 ? Messages.FirstOffset : offset),
            TopicStart.Last last => new(Row.Id, Messages.NextOffset - Math.Min(last.Count, Messages.Count)),
            TopicStart.Since since => new(Row.Id, Messages.FindFirstOffsetSince(since.UnixMs)),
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

    private void RemoveRowsOfTrimmedMessages()
    {
        while (SkippedMessages.Rows is [var oldest, ..] && oldest.Offset < Messages.FirstOffset)
        {
            SkippedMessages.Remove(oldest);
        }

        // Without RequireCheckpoint, trimming can pass a checkpoint, which makes it useless.
        while (CheckpointOffset > 0 && OldestCheckpointOffset < Messages.FirstOffset - 1)
        {
            DeleteCheckpoint(_olderCheckpoint.Row is null ? _newestCheckpoint : _olderCheckpoint);
        }
    }

    private void DeleteCheckpoint(OptionalRow<CheckpointRow> checkpoint)
    {
        if (checkpoint.Row is { } row)
        {
            _history.Delete(row.Scope);
            checkpoint.Set(null);
        }
    }
}
