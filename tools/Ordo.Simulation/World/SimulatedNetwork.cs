using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Simulation;

/// <summary>All links between the members, one per direction, and the faults that can be on them.</summary>
internal sealed class SimulatedNetwork
{
    private readonly Dictionary<(MemberId From, MemberId To), NetworkLink> _links = [];

    public SimulatedNetwork(SimulationWorld world, IReadOnlyList<MemberId> members)
    {
        CurrentProfile = world.Profile.NetworkProfile;
        foreach (var from in members)
        {
            foreach (var to in members.Where(to => to != from))
            {
                _links[(from, to)] = new NetworkLink(world, this, from, to);
            }
        }
    }

    /// <summary>How the network behaves now.</summary>
    public NetworkProfile CurrentProfile { get; set; }

    /// <summary>The link of one direction.</summary>
    public NetworkLink this[MemberId from, MemberId to] => _links[(from, to)];

    /// <summary>All links that start at a member.</summary>
    public IEnumerable<NetworkLink> GetLinksFrom(MemberId member) =>
        _links.Values.Where(link => link.SourceMemberId == member);

    /// <summary>All links that end at a member.</summary>
    public IEnumerable<NetworkLink> GetLinksTo(MemberId member) =>
        _links.Values.Where(link => link.TargetMemberId == member);

    /// <summary>
    /// A process runs: it dials its peers, and what was connected to an earlier life of it finds out.
    /// </summary>
    public void OnProcessStarted(MemberProcess process)
    {
        foreach (var link in GetLinksFrom(process.MemberId))
        {
            link.Dial(process);
        }

        foreach (var link in GetLinksTo(process.MemberId))
        {
            link.ResetConnection();
        }
    }

    /// <summary>A member knows of a newer roster: its connections to others end.</summary>
    public void OnConfigurationChanged(MemberProcess process, ClusterConfiguration configuration)
    {
        foreach (
            var link in _links.Values.Where(link =>
                link.SourceMemberId == process.MemberId || link.TargetMemberId == process.MemberId
            )
        )
        {
            link.ResetConnectionUnlessAllowed(
                (dialer, acceptor) =>
                    configuration.Members.Any(entry =>
                        entry.Id == (dialer == process ? acceptor : dialer).MemberIdWithGeneration
                    )
            );
        }
    }

    /// <summary>
    /// A process has ended. When only the process ended, its system closes the connections; when the power went, nobody
    /// tells.
    /// </summary>
    public void OnProcessEnded(MemberProcess process, bool closesConnections)
    {
        foreach (
            var link in _links.Values.Where(link =>
                link.SourceMemberId == process.MemberId || link.TargetMemberId == process.MemberId
            )
        )
        {
            link.OnProcessEnded(process, closesConnections);
        }
    }

    /// <summary>Whether messages get through in both directions.</summary>
    public bool CanCommunicate(MemberId a, MemberId b) => !this[a, b].IsCut && !this[b, a].IsCut;

    /// <summary>No cuts any more; what was held back arrives.</summary>
    public void HealAllLinks()
    {
        foreach (var link in _links.Values)
        {
            link.Heal();
        }
    }
}
