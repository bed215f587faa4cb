namespace Ordo.Simulation;

/// <summary>
/// Checks that a replica's state is the result of applying each message up to its offset exactly once.
/// </summary>
internal sealed class ReplicaStateChecker(TopicOffsetChecker offsets)
{
    private readonly Dictionary<ulong, List<ulong>> _stateHashesByTopic = [];

    /// <summary>Checks a replica that has reached an offset by applying messages or loading a checkpoint.</summary>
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
                $"a replica at offset {offset} of topic {topicId} has a state that does not match the messages"
            );
        }
    }
}
