namespace Ordo.FaultInjector;

/// <summary>What one action of a round works with.</summary>
/// <param name="Random">The action's own generator, so that its choices do not depend on concurrent actions.</param>
/// <param name="FaultsEnded">For an operation, completes when the faults of its round have ended.</param>
/// <param name="Deadline">Canceled when the time for the round has run out.</param>
internal sealed record ActionContext(FaultRun Run, Random Random, Task FaultsEnded, CancellationToken Deadline)
{
    public Cluster Cluster => Run.Cluster;

    public double Now => Run.History.Now;

    /// <summary>Some faults end before an election could begin, and others outlast requests and leases.</summary>
    public TimeSpan PickDuration() => Random.Milliseconds(100, 3_500);

    /// <summary>Returns the hosts in random order. At least half of the time, the leader is first.</summary>
    public List<Host> ShuffleHosts(bool includeEtcd = false)
    {
        var hosts = Cluster.Members.Select(member => member.Host).Concat(includeEtcd ? Cluster.EtcdHosts : []);
        var preferred = Random.OneIn(2) ? Cluster.Leader : null;
        return [.. Random.Shuffled(hosts).OrderByDescending(host => host == preferred)];
    }

    /// <summary>Returns one host, any number of hosts, or all of them, but never the spared host.</summary>
    public List<Host> PickVictims(bool includeEtcd = false)
    {
        var hosts = ShuffleHosts(includeEtcd).FindAll(host => host != Cluster.SparedHost);
        return hosts[..Random.Pick(1, 1, Random.Next(1, hosts.Count), hosts.Count)];
    }

    public Member PickMember()
    {
        var host = ShuffleHosts().First(host => host != Cluster.SparedHost);
        return Cluster.Members.Single(member => member.Host == host);
    }

    /// <summary>Adds an event that ends now to the timeline.</summary>
    public void Record(string kind, string detail, double start) =>
        Run.History.Add(new TimelineEvent(kind, detail, start, Now));
}
