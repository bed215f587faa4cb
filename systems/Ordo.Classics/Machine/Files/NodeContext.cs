using Ordo.Machine;

namespace Ordo.Classics.Machine.Files;

/// <summary>
/// What the election and both Zab roles share: the configuration, the time and the effects of a step.
/// </summary>
/// <param name="self">The number of this server.</param>
/// <param name="servers">The numbers of all configured servers.</param>
internal sealed class NodeContext(int self, IReadOnlyList<int> servers)
{
    public int Self => self;

    public IReadOnlyList<int> Peers { get; } = [.. servers.Where(server => server != self)];

    /// <summary>The size of a majority of the configured servers.</summary>
    public int Quorum { get; } = (servers.Count / 2) + 1;

    public Instant Now { get; private set; }

    public Effects<Message> Effects { get; private set; } = new();

    /// <summary>Messages between the leader role and the follower role of this server. Every step empties it.</summary>
    public Queue<Message> Loopback { get; } = [];

    public void BeginStep(Instant now, Effects<Message> effects) => (Now, Effects) = (now, effects);

    public void Send(int server, Message message)
    {
        if (server == self)
        {
            Loopback.Enqueue(message);
        }
        else
        {
            Effects.Send(Address.Node(server), message);
        }
    }

    public void Print(string line) => Effects.Print(line);
}
