using System.Text;
using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// A replica whose state is a hash of a topic's messages. It sometimes saves a checkpoint, or discards its state and
/// loads the newest checkpoint.
/// </summary>
/// <remarks>
/// A message that begins with <c>!</c> simulates a message that cannot be applied. The replica asks the cluster to mark
/// such a message as skipped.
/// </remarks>
internal sealed class TopicReplicaClient(SimulationWorld world, int number)
    : TopicReaderClient(world, number, CheckpointedTopicName)
{
    private const int CheckpointPartCount = 2;

    private ulong _stateHash;

    public static ulong ApplyMessageToStateHash(ulong state, string message) =>
        message[0] == '!' ? state : Hash64.Compute(Encoding.ASCII.GetBytes(message), state);

    protected override void HandleMessages(TopicPage page)
    {
        foreach (var message in page.Messages)
        {
            var text = TopicOffsetChecker.DecodeMessageText(message.Data);
            if (text[0] == '!' && !message.IsSkippedByReplicas)
            {
                SendCommandWithoutRetry(
                    new SkipMessageCommand(TopicName, message.Offset, page.TopicId),
                    ScheduleNextRequest
                );
                return;
            }

            _stateHash = ApplyMessageToStateHash(_stateHash, text);
            NextReadCursor = new TopicCursor(page.TopicId, message.Offset + 1);
            World.Checkers.ReplicaStateChecker.CheckStateHash(page.TopicId, message.Offset, _stateHash);
        }

        if (Random.NextBool(0.1))
        {
            var update = GenerateRetentionUpdate(TopicName) with { RequireCheckpoint = true };
            SendCommandWithoutRetry(update, () => SaveCheckpoint(Random.NextUInt64(), part: 0));
        }
        else if (Random.NextBool(0.03))
        {
            FetchAndRestoreCheckpoint();
        }
        else
        {
            ScheduleNextRequest();
        }
    }

    protected override void HandleOffsetOutOfRange(TopicPage page) => FetchAndRestoreCheckpoint();

    /// <summary>
    /// Uploads the parts of a checkpoint, and then sends the command that marks the checkpoint as complete. A failed
    /// upload is not retried.
    /// </summary>
    private void SaveCheckpoint(ulong uploadId, int part)
    {
        if (part < CheckpointPartCount)
        {
            var bytes = BitConverter.GetBytes(_stateHash).AsMemory(part * sizeof(uint), sizeof(uint));
            SendCommandWithoutRetry(new CheckpointPartCommand(TopicName, uploadId, part, bytes), () =>
                SaveCheckpoint(uploadId, part + 1)
            );
            return;
        }

        SendCommandWithoutRetry(
            new SealCheckpointCommand(
                TopicName,
                uploadId,
                CheckpointPartCount,
                NextReadCursor.NextOffset - 1,
                NextReadCursor.TopicId
            ),
            () =>
            {
                World.Counters.CheckpointsSaved++;
                ScheduleNextRequest();
            }
        );
    }

    private void SendCommandWithoutRetry(Command command, Action onSuccess) =>
        SendCommand(PickHost(), command, sessionRequestId: null, (_, outcome, result) =>
        {
            if (outcome == AttemptOutcome.Completed && result.Status == CommandStatus.Ok)
            {
                onSuccess();
            }
            else
            {
                ScheduleNextRequest();
            }
        });

    private void FetchAndRestoreCheckpoint() =>
        ReadTopics(topics =>
        {
            var parts = Enumerable
                .Range(0, CheckpointPartCount)
                .Select(index => topics.ReadCheckpointPart(TopicName, index: index))
                .ToArray();
            return () => RestoreFromCheckpoint(parts);
        });

    private void RestoreFromCheckpoint(StoredCheckpointPart?[] parts)
    {
        (_stateHash, NextReadCursor) = (0, new TopicCursor(0, 1));
        if (parts[0] is { } checkpoint)
        {
            _stateHash = BitConverter.ToUInt64([.. parts.SelectMany(part => part!.Data.ToArray())]);
            NextReadCursor = new TopicCursor(checkpoint.TopicId, checkpoint.LastCoveredOffset + 1);
            World.Checkers.ReplicaStateChecker.CheckStateHash(
                checkpoint.TopicId,
                checkpoint.LastCoveredOffset,
                _stateHash
            );
            World.Counters.CheckpointsLoaded++;
        }

        ScheduleNextRequest();
    }
}
