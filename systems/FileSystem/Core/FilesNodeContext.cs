using Ordo.Primitives;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.FileSystem.Core;

/// <summary>
/// The state that one server's election, leader and follower code share. It holds the configuration, the current time
/// and the output of the current step.
/// </summary>
/// <param name="self">The number of this server.</param>
/// <param name="servers">The numbers of all configured servers.</param>
internal sealed class FilesNodeContext(int self, IReadOnlyList<int> servers)
{
    public int OwnServerNumber => self;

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
