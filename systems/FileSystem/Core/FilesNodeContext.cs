using Ordo.Primitives;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.FileSystem.Core;

/// <summary>
/// The state that one server's election, leader and follower code share. It holds the configuration, the current time
/// and the output of the current step.
/// </summary>
/// <param name="self">The number of this server.</param>
/// <param name="servers">The numbers of all configured servers.</param>
/// <param name="leaderToken">A random number that is drawn at every start.</param>
internal sealed class FilesNodeContext(int self, IReadOnlyList<int> servers, long leaderToken)
{
    public int OwnServerNumber => self;

    /// <summary>The secret token that a follower must present when this server is the leader.</summary>
    /// <remarks>
    /// Anyone can connect to the leader port and claim to be a server. If the leader counted such an impostor, it could
    /// start an epoch that no real quorum has accepted. The leader sends the token only to the election ports in the
    /// configuration. By presenting the token, a follower proves that it listens on one of those ports.
    /// </remarks>
    public long LeaderToken => leaderToken;

    /// <summary>
    /// Limits how fast messages from other servers can raise the epoch, which is Zab's equivalent of a Raft term. At
    /// this rate, forged messages need over 30 years to use up all epoch numbers.
    /// </summary>
    public RateLimitedCeiling EpochJumpLimiter { get; } = new(step: 1L << 32, interval: TimeSpan.FromSeconds(1));

    public IReadOnlyList<int> PeerNumbers { get; } = [.. servers.Where(server => server != self)];

    /// <summary>The size of a majority of the configured servers.</summary>
    public int QuorumSize { get; } = (servers.Count / 2) + 1;

    public Instant Now { get; private set; }

    public Effects<Message> Effects { get; private set; } = new();

    /// <summary>
    /// The messages between the leader role and the follower role of this server. They are all handled before the
    /// current step ends.
    /// </summary>
    public Queue<Message> LoopbackQueue { get; } = [];

    public void BeginStep(Instant now, Effects<Message> effects) => (Now, Effects) = (now, effects);

    public void Send(int server, Message message)
    {
        if (server == self)
        {
            LoopbackQueue.Enqueue(message);
        }
        else
        {
            Effects.Send(Address.ForNode(server), message);
        }
    }

    public void Print(string line) => Effects.Print(line);
}
