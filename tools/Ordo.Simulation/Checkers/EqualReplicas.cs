namespace Ordo.Simulation;

/// <summary>
/// PROMISES 21: replicas that are at the same offset are equal, and hold each message once, however they came there.
/// </summary>
internal sealed class EqualReplicas(OffsetsInOrder given)
{
    private readonly Dictionary<ulong, List<ulong>> _states = [];

    /// <summary>A replica has applied everything up to an offset, or loaded a checkpoint that says so.</summary>
    public void At(ulong topic, long offset, ulong state)
    {
        if (!_states.TryGetValue(topic, out var states))
        {
            _states[topic] = states = [0];
        }

        while (states.Count <= offset && given.At(topic, states.Count) is { } message)
        {
            states.Add(Replica.Apply(states[^1], message));
        }

        if (offset >= states.Count || states[(int)offset] != state)
        {
            throw new Violation(
                nameof(EqualReplicas),
                $"a replica at offset {offset} of topic {topic} is another one than its messages make"
            );
        }
    }
}
