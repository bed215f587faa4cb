using Ordo.Machine;

namespace Ordo.Classics.Machine.Primary;

/// <summary>Limits how fast the messages of other servers can raise a node's views, epochs, IDs and clocks.</summary>
/// <remarks>
/// <para>
/// Both protocols adopt any higher number that they receive, and never go back. A single message with the highest valid
/// number would therefore leave no number for the next view or ID. A fixed distance from the server's own numbers
/// cannot be the rule either, because a server that was away or has lost its disk may be arbitrarily far behind.
/// </para>
/// <para>
/// This class drops each message with a number above a limit, and raises the limit by at most <see cref="MaxJump"/> per
/// tick. Dropping is safe, because both protocols tolerate lost messages. An absurd message never reaches the node.
/// Servers that are really far ahead repeat their heartbeats, statuses and invitations, so the limit rises until it
/// admits them. Even a constant flood needs 25 years to reach <see cref="MaxNumber"/>.
/// </para>
/// </remarks>
/// <param name="node">The node to protect.</param>
/// <param name="self">The number of this server.</param>
/// <param name="stored">The state from which the node starts.</param>
internal sealed class JumpLimiter(INode<Message> node, int self, ServerState? stored) : INode<Message>
{
    /// <summary>The highest number in a valid message. It is far enough from the end of 64 bits to add to.</summary>
    public const long MaxNumber = 4_000_000_000_000_000_000;

    /// <summary>A working cluster needs hours to advance this far, so its messages stay below the limit.</summary>
    public const long MaxJump = 1_000_000_000;

    private long _limit = Math.Max(stored?.View ?? 0, stored?.LastId ?? 0) + MaxJump;
    private long _highestSinceTick;

    /// <summary>Whether a dropped message has been reported. This is reset by a tick interval without one.</summary>
    private bool _hasReported;

    public Instant NextTick => node.NextTick;

    /// <summary>Returns the highest view, epoch, ID or logical time in a message.</summary>
    /// <remarks>Request IDs, incarnations and sequence numbers do not count, because no receiver adopts them.</remarks>
    public static long HighestNumberIn(Message message) =>
        message switch
        {
            InsertIntoQueue m => m.View,
            UpdateId m => Max(m.View, m.Id),
            UpdateAck m => Max(m.View, m.Id, m.LastId),
            Prepare m => m.View,
            Promise m => Max(m.View, m.LastId),
            Status m => Max(m.View, m.LastId),
            ForeignUpdateId m => m.Id,
            Join m => Max(m.Epoch.Number, m.Epoch.Base),
            MulticastRequest m => Max(m.Epoch.Number, m.Epoch.Base, m.Time),
            MulticastRequestAck m => Max(m.Epoch.Number, m.Epoch.Base, m.Time, m.Clock),
            IdIssued m => m.Id,
            GetId or Unavailable or Probe or ForeignServerFound or ForeignInsertIntoQueue => 0,
            _ => throw new ArgumentException($"The numbers in {message} are unknown.", nameof(message)),
        };

    public void Start(Instant now, Effects<Message> effects) => node.Start(now, effects);

    public void Receive(Address from, Message message, Instant now, Effects<Message> effects)
    {
        var number = HighestNumberIn(message);
        _highestSinceTick = Math.Max(_highestSinceTick, number);
        if (number <= _limit)
        {
            node.Receive(from, message, now, effects);
        }
        else if (!_hasReported)
        {
            _hasReported = true;
            effects.Print(
                $"Server {self} dropped a message in the name of server {from.Number}, because its number {number} is "
                    + $"above {_limit}. If server {from.Number} is really that far ahead, server {self} will catch up"
            );
        }
    }

    public void OnDisconnected(Address peer, Instant now, Effects<Message> effects) =>
        node.OnDisconnected(peer, now, effects);

    public void Tick(Instant now, Effects<Message> effects)
    {
        if (_highestSinceTick > _limit)
        {
            _limit += MaxJump;
        }
        else
        {
            _limit = Math.Max(_limit, _highestSinceTick + MaxJump);
            _hasReported = false;
        }

        _highestSinceTick = 0;
        node.Tick(now, effects);
    }

    private static long Max(params ReadOnlySpan<long> numbers)
    {
        var highest = 0L;
        foreach (var number in numbers)
        {
            highest = Math.Max(highest, number);
        }

        return highest;
    }
}
