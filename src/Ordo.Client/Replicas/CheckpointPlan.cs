using Microsoft.Extensions.Logging;

namespace Ordo.Client;

/// <summary>
/// When a replica saves the state for all: after so many commands or bytes, unless another one has just done so.
/// </summary>
/// <param name="isUnderTest">
/// Whether to checkpoint early: after each of the first commands, and then whenever the topic has grown by a tenth.
/// </param>
internal sealed partial class CheckpointPlan(ITopic topic, ReplicaOptions options, bool isUnderTest)
{
    private const long EveryBytes = 8 * 1024 * 1024;
    private const long EarlyCheckpoints = 100;

    private long _offset;
    private long _dueAt = options.CheckpointEvery;
    private long _bytes;
    private long _stateBytes;
    private volatile Exception? _failure;

    /// <summary>Why the state could not be saved at the last attempt, or null if it could.</summary>
    public Exception? Failure => _failure;

    /// <summary>Creates the topic so that commands go once two checkpoints cover them, and never before.</summary>
    public async Task CreateTopicAsync(CancellationToken cancellation)
    {
        try
        {
            await topic
                .CreateAsync(
                    new TopicLimits(
                        MaxMessages: 2L * options.CheckpointEvery,
                        MaxBytes: 2 * EveryBytes,
                        OnlyCovered: true
                    ),
                    cancellation
                )
                .ConfigureAwait(false);
        }
        catch (OrdoRefusedException refused) when (refused.Refusal == OrdoRefusal.Differs)
        {
            // Somebody has set other limits, which hold.
        }
    }

    public void Loaded(TopicCheckpoint? checkpoint) => Begin(checkpoint?.Offset ?? 0, checkpoint?.State.Length ?? 0);

    public bool IsDue(TopicMessage message)
    {
        _bytes += message.Data.Length;
        return message.Offset >= _dueAt || _bytes >= Math.Max(EveryBytes, _stateBytes / 2);
    }

    /// <summary>
    /// Saves the state, if no other replica has meanwhile. That it cannot be saved now is no harm: the next one will
    /// be.
    /// </summary>
    /// <param name="last">The last message that the state covers.</param>
    /// <param name="encode">Creates a verified checkpoint, or throws.</param>
    public async Task SaveAsync(TopicMessage last, Func<byte[]> encode, CancellationToken cancellation)
    {
        var offset = last.Offset;
        try
        {
            var found = await topic.GetAsync(cancellationToken: cancellation).ConfigureAwait(false);
            if (found?.Id == last.Topic && found.Checkpoint > _offset)
            {
                _failure = null;
                Begin(found.Checkpoint, _stateBytes);
                return;
            }

            var state = encode();
            await topic.CheckpointAsync(last, state, cancellation).ConfigureAwait(false);
            _failure = null;
            Begin(offset, state.Length);
        }
#pragma warning disable CA1031 // The replica itself is sound, and without a checkpoint no message is trimmed.
        catch (Exception failure) when (!cancellation.IsCancellationRequested)
#pragma warning restore CA1031
        {
            if (IsTransient(failure))
            {
                LogNotSaved(options.Log, topic.Name, failure.Message);
            }
            else
            {
                _failure = failure;
                LogCannotSave(options.Log, failure, topic.Name, failure.Message);
            }

            Begin(_offset, _stateBytes);
            _dueAt = isUnderTest ? offset + 1 : offset + (options.CheckpointEvery / 10) + 1;
        }
    }

    /// <summary>Whether a later attempt can succeed without anyone's help.</summary>
    private static bool IsTransient(Exception failure) =>
        failure switch
        {
            // Another replica was faster, or the topic was removed and this replica is about to start over.
            OrdoRefusedException rejection => rejection.Refusal
                is OrdoRefusal.CheckpointOld
                    or OrdoRefusal.NoMessage
                    or OrdoRefusal.UnknownTopic,
            _ => failure is OrdoException,
        };

    /// <summary>Replicas take turns by chance: the first one whose turn it is saves for all.</summary>
    private void Begin(long offset, long stateBytes)
    {
        (_offset, _bytes, _stateBytes) = (offset, 0, stateBytes);
        _dueAt = offset + options.CheckpointEvery + Random.Shared.NextInt64((options.CheckpointEvery / 4) + 1);
        if (isUnderTest)
        {
            _dueAt = Math.Min(_dueAt, offset + (offset < EarlyCheckpoints ? 1 : offset / 10));
        }
    }

    [LoggerMessage(
        EventId = 16,
        Level = LogLevel.Error,
        Message = "Cannot checkpoint the replica of {Topic}, so its messages are not trimmed. {Reason}"
    )]
    private static partial void LogCannotSave(ILogger log, Exception cause, string topic, string reason);

    [LoggerMessage(
        EventId = 14,
        Level = LogLevel.Warning,
        Message = "The state of {Topic} was not saved, and will be later: {Reason}"
    )]
    private static partial void LogNotSaved(ILogger log, string topic, string reason);
}
