namespace Ordo.Simulation;

/// <summary>
/// INVARIANTS 21: replicas that are at the same offset are equal, and hold each message once, however they came there.
/// </summary>
internal sealed class ReplicaStateChecker(TopicOffsetChecker offsets)
{
    private readonly Dictionary<ulong, List<ulong>> _stateHashesByTopic = [];

    /// <summary>A replica has applied everything up to an offset, or loaded a checkpoint that says so.</summary>
    public void CheckStateHash(ulong topicId, long offset, ulong state)
    {
        if (!_stateHashesByTopic.TryGetValue(topicId, out var states))
        {
            _stateHashesByTopic[topicId] = states = [0];
        }

        while (states.Count <= offset && offsets.FindMessage(topicId, states.Count) is { } message)
        {
            states.Add(TopicReplicaClient.ApplyMessageToStateHash(states[^1], message));
        }

        if (offset >= states.Count || states[(int)offset] != state)
        {
            throw new InvariantViolationException(
                nameof(ReplicaStateChecker),
                $"a replica at offset {offset} of topic {topicId} is another one than its messages make"
            );
        }
    }
}
