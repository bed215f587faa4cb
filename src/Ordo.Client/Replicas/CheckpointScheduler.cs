using Microsoft.Extensions.Logging;

namespace Ordo.Client;

/// <summary>
/// Saves a checkpoint after a certain number of commands or bytes, unless another replica has already saved one.
/// </summary>
/// <param name="isUnderTest">
/// Whether the replica runs in a unit test. To expose serialization bugs, it then saves a checkpoint after each of the
/// first 100 commands, and later whenever the topic has grown by a tenth.
/// </param>
internal sealed partial class CheckpointScheduler(ITopic topic, ReplicaOptions options, bool isUnderTest)
{
    private const long CheckpointIntervalBytes = 8 * 1024 * 1024;
    private const long TestModeEveryCommandCheckpointCount = 100;

    private long _lastCheckpointOffset;
    private long _nextCheckpointOffset = options.CheckpointInterval;
    private long _bytesSinceCheckpoint;
    private long _stateSizeInBytes;
    private volatile Exception? _lastSaveFailure;

    /// <summary>
    /// The error that currently prevents saving checkpoints, or null. Transient errors are not recorded here.
    /// </summary>
    public Exception? LastSaveFailure => _lastSaveFailure;

    /// <summary>
    /// Creates the topic. Its retention settings delete an old command only after a checkpoint includes the command's
    /// effect.
    /// </summary>
    public async Task CreateTopicWithRetentionAsync(CancellationToken cancellationToken)
    {
        var retention = new TopicRetention
        {
            MaxMessages = 2L * options.CheckpointInterval,
            MaxBytes = 2 * CheckpointIntervalBytes,
            RequireCheckpoint = true,
        };

        // If the topic already exists with another retention, it keeps that retention.
        var creation = topic.CreateAsync(new TopicOptions { Retention = retention }, cancellationToken);
        await Rejections.TryAsync(creation, OrdoErrorCode.ConfigurationMismatch).ConfigureAwait(false);
    }

    public void OnCheckpointLoaded(TopicCheckpoint? checkpoint) =>
        ScheduleNext(checkpoint?.Offset ?? 0, checkpoint?.Data.Length ?? 0);

    /// <summary>Counts a message, and returns whether a checkpoint is due after it.</summary>
    public bool RecordMessage(TopicMessage message)
    {
        _bytesSinceCheckpoint += message.Data.Length + ClientLimits.GetHeadersSize(message.Headers);
        return message.Offset >= _nextCheckpointOffset
            || _bytesSinceCheckpoint >= Math.Max(CheckpointIntervalBytes, _stateSizeInBytes / 2);
    }

    /// <summary>
    /// Saves a checkpoint, unless another replica has saved one meanwhile. A failure is logged and retried later.
    /// </summary>
    /// <param name="lastMessage">The last message that was applied to the state.</param>
    /// <param name="encode">Creates a verified checkpoint, or throws.</param>
    public async Task SaveUnlessNewerCheckpointExistsAsync(
        TopicMessage lastMessage,
        Func<byte[]> encode,
        CancellationToken cancellationToken
    )
    {
        var offset = lastMessage.Offset;
        try
        {
            var topicInfo = await topic.GetAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
            if (topicInfo?.Id == lastMessage.TopicId && topicInfo.CheckpointOffset > _lastCheckpointOffset)
            {
                _lastSaveFailure = null;
                ScheduleNext(topicInfo.CheckpointOffset.Value, _stateSizeInBytes);
                return;
            }

            var state = encode();
            await topic.SaveCheckpointAsync(lastMessage, state, cancellationToken).ConfigureAwait(false);
            _lastSaveFailure = null;
            ScheduleNext(offset, state.Length);
        }
#pragma warning disable CA1031 // A failed save loses nothing. The topic keeps commands until a save succeeds.
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
#pragma warning restore CA1031
        {
            if (IsTransient(failure))
            {
                LogCheckpointPostponed(options.Logger, topic.Name, failure.Message);
            }
            else
            {
                _lastSaveFailure = failure;
                LogCheckpointFailed(options.Logger, failure, topic.Name, failure.Message);
            }

            ScheduleNext(_lastCheckpointOffset, _stateSizeInBytes);
            _nextCheckpointOffset = isUnderTest ? offset + 1 : offset + (options.CheckpointInterval / 10) + 1;
        }
    }

    /// <summary>
    /// Returns whether a later attempt to save a checkpoint can succeed without a fix by an operator or developer.
    /// </summary>
    private static bool IsTransient(Exception failure) =>
        failure switch
        {
            // These errors mean that another replica saved a checkpoint at the same time, or that the topic was
            // removed. After a removal, this replica reloads its state by itself.
            OrdoRejectedException rejection => rejection.ErrorCode
                is OrdoErrorCode.CheckpointOutdated
                    or OrdoErrorCode.NotFound
                    or OrdoErrorCode.TopicNotFound,
            _ => failure is OrdoException,
        };

    /// <summary>
    /// Schedules the next checkpoint at a slightly random offset, so that the replicas do not all save one at the same
    /// time.
    /// </summary>
    private void ScheduleNext(long offset, long stateBytes)
    {
        (_lastCheckpointOffset, _bytesSinceCheckpoint, _stateSizeInBytes) = (offset, 0, stateBytes);
        _nextCheckpointOffset =
            offset + options.CheckpointInterval + Random.Shared.NextInt64((options.CheckpointInterval / 4) + 1);
        if (isUnderTest)
        {
            _nextCheckpointOffset = Math.Min(
                _nextCheckpointOffset,
                offset + (offset < TestModeEveryCommandCheckpointCount ? 1 : offset / 10)
            );
        }
    }

    [LoggerMessage(
        EventId = 16,
        Level = LogLevel.Error,
        Message = "Cannot save a checkpoint for the replica of {Topic}. The topic cannot delete old messages until "
            + "a replica saves a new checkpoint. {Reason}"
    )]
    private static partial void LogCheckpointFailed(ILogger logger, Exception cause, string topic, string reason);

    [LoggerMessage(EventId = 14, Level = LogLevel.Warning, Message = "Postponed the checkpoint of {Topic}. {Reason}")]
    private static partial void LogCheckpointPostponed(ILogger logger, string topic, string reason);
}
