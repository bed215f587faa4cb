using Microsoft.Extensions.Logging;

namespace Ordo.Client;

/// <summary>
/// When a replica saves the state for all: after so many commands or bytes, unless another one has just done so.
/// </summary>
internal sealed partial class CheckpointPlan(ITopic topic, ReplicaOptions options)
{
    private const long EveryBytes = 8 * 1024 * 1024;

    private long _offset;
    private long _dueAt = options.CheckpointEvery;
    private long _bytes;
    private long _stateBytes;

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
    public async Task SaveAsync(long offset, Func<byte[]> save, CancellationToken cancellation)
    {
        try
        {
            var found = await topic.GetAsync(cancellationToken: cancellation).ConfigureAwait(false);
            if (found?.Checkpoint > _offset)
            {
                Begin(found.Checkpoint, _stateBytes);
                return;
            }

            var state = save();
            await topic.CheckpointAsync(offset, state, cancellation).ConfigureAwait(false);
            Begin(offset, state.Length);
        }
#pragma warning disable CA1031 // Also when this program's JSON cannot hold the state: the replica itself is sound.
        catch (Exception failure) when (!cancellation.IsCancellationRequested)
#pragma warning restore CA1031
        {
            LogNotSaved(options.Log, topic.Name, failure.Message);
            Begin(_offset, _stateBytes);
            _dueAt = offset + (options.CheckpointEvery / 10) + 1;
        }
    }

    /// <summary>Replicas take turns by chance: the first one whose turn it is saves for all.</summary>
    private void Begin(long offset, long stateBytes)
    {
        (_offset, _bytes, _stateBytes) = (offset, 0, stateBytes);
        _dueAt = offset + options.CheckpointEvery + Random.Shared.NextInt64((options.CheckpointEvery / 4) + 1);
    }

    [LoggerMessage(
        EventId = 14,
        Level = LogLevel.Warning,
        Message = "The state of {Topic} was not saved, and will be later: {Reason}"
    )]
    private static partial void LogNotSaved(ILogger log, string topic, string reason);
}
