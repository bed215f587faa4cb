using Ordo.Machine;

namespace Ordo.Classics.Machine.Files;

/// <summary>Limits how fast messages from other servers can raise this server's epoch.</summary>
/// <remarks>
/// Epochs never decrease, so one absurd message could use them all up. A fixed limit on the distance between two epochs
/// does not solve that. Forged messages can move one server beyond the limit of the others in several steps, and the
/// others would reject it forever. This limit therefore rises when an epoch exceeds it, by at most one step per second.
/// A real server repeats its epoch until it is accepted, and using up the epochs takes more than 30 years.
/// </remarks>
internal sealed class EpochLimit(NodeContext context, History history)
{
    /// <summary>This is more epochs than a real cluster uses, so real servers never wait.</summary>
    private const long Step = 1L << 32;

    private static readonly TimeSpan StepInterval = TimeSpan.FromSeconds(1);

    private long _limit;
    private Instant _nextStepAt = Instant.Never;

    /// <summary>Raises the limit if that is needed and due, and returns whether the epoch is within it.</summary>
    public bool TryAllow(long epoch)
    {
        _limit = Math.Max(_limit, history.HighestEpoch);
        if (epoch > _limit && context.Now >= _nextStepAt)
        {
            _limit += Step;
            _nextStepAt = context.Now + StepInterval;
        }

        return epoch <= _limit;
    }
}
