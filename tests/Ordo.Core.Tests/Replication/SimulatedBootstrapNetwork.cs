using Ordo.Primitives;
using Ordo.Replication.Wire;

namespace Ordo.Replication.Tests;

/// <summary>
/// Simulates machines that exchange the bootstrap handshakes of members. A machine's address is its member number. A
/// cluster is assumed to have a leader whenever a quorum of its voters can reach each other.
/// </summary>
internal sealed class SimulatedBootstrapNetwork
{
    private readonly Dictionary<int, Host> _runningHosts = [];

    /// <summary>Runs one step of a connection attempt, and returns the next step or null after the last.</summary>
    public delegate DialStep? DialStep();

    public long NowUnixMs { get; set; } = 1_800_000_000_000;

    /// <summary>The addresses on one side of a partition. Empty if the network is not partitioned.</summary>
    public HashSet<int> IsolatedMemberNumbers { get; } = [];

    public bool IsSecure { get; init; }

    public Host this[int address] => _runningHosts[address];

    public IReadOnlyList<Host> RunningHosts => [.. _runningHosts.Values.OrderBy(host => host.MemberNumber)];

    public static MemberId[] ToMemberIds(IEnumerable<int> numbers) =>
        [.. numbers.Select(number => new MemberId(number))];

    /// <summary>Starts a machine with an empty data directory, in place of whatever ran at its address.</summary>
    public Host StartEmptyHost(
        int address,
        IEnumerable<int> configuredMembers,
        string clusterName = "",
        bool bootstrap = true
    )
    {
        var host = new Host(address, ToMemberIds(configuredMembers), clusterName, bootstrap);
        return StartHost(host, new DirectoryIdentity(new MemberId(address), Guid.NewGuid(), Configuration: null));
    }

    /// <summary>Starts a machine whose data directory contains the given identity.</summary>
    public Host StartHost(Host host, DirectoryIdentity identity)
    {
        var stored = new ByteWriter();
        ClusterConfigurationCodec.WriteDirectoryIdentity(stored, identity);
        host.BootstrapMachine = new BootstrapMachine(
            host.ConfiguredMemberIds,
            ClusterConfigurationCodec.TryReadDirectoryIdentity(stored.WrittenSpan)!,
            host.IsBootstrapEnabled,
            Guid.NewGuid(),
            IsSecure,
            host.ClusterName,
            waitForDiscovery: true
        );
        _runningHosts[host.MemberNumber] = host;
        OpenLogIfBootstrapped(host);
        return host;
    }

    public Host RestartHost(Host host) => StartHost(host, host.BootstrapMachine.Identity);

    public Host StopHost(int address)
    {
        _runningHosts.Remove(address, out var host);
        return host!;
    }

    /// <summary>Bootstraps the members 1 to <paramref name="initialSize"/>, and then adds members one by one.</summary>
    public ClusterConfiguration BootstrapAndGrowCluster(int initialSize, int finalSize, string clusterName = "")
    {
        var initialAddresses = Enumerable.Range(1, initialSize).ToList();
        initialAddresses.ForEach(address => StartEmptyHost(address, initialAddresses, clusterName));
        EndDiscoveryAndRunHandshakeRounds();
        var configuration = this[1].BootstrapMachine.Identity.Configuration!;
        for (var address = initialSize + 1; address <= finalSize; address++)
        {
            var directoryId = StartEmptyHost(
                address,
                Enumerable.Range(1, finalSize),
                clusterName
            ).BootstrapMachine.Identity.DirectoryId;
            configuration = configuration.WithMember(
                new MemberEntry(new MemberId(address, (int)configuration.Version + 1), directoryId)
            );
            this[1].BootstrapMachine.ApplyNewerConfiguration(configuration);
            EndDiscoveryAndRunHandshakeRounds();
        }

        Assert.All(RunningHosts, host => Assert.Equal(configuration, host.BootstrapMachine.Identity.Configuration));
        NowUnixMs += 60_000;
        return configuration;
    }

    /// <summary>
    /// Lets all machines connect to their peers, ends the period in which they look for an existing cluster, and then
    /// runs several more rounds of handshakes.
    /// </summary>
    public void EndDiscoveryAndRunHandshakeRounds()
    {
        DialAllPeersFromAllHosts();
        foreach (var host in RunningHosts)
        {
            EndDiscovery(host);
        }

        for (var round = 0; round < 4; round++)
        {
            DialAllPeersFromAllHosts();
        }
    }

    public void DialAllPeersFromAllHosts()
    {
        foreach (var host in RunningHosts)
        {
            foreach (var peer in host.PeerMemberIds)
            {
                Dial(host, peer);
            }
        }
    }

    public void EndDiscovery(Host host)
    {
        host.BootstrapMachine.EndDiscoveryAndTryBootstrap();
        OpenLogIfBootstrapped(host);
    }

    /// <summary>Runs a whole connection attempt, with nothing else happening in between.</summary>
    public void Dial(Host dialer, MemberId peer)
    {
        var step = BeginDial(dialer, peer);
        while (step is not null)
        {
            step = step();
        }
    }

    /// <summary>Starts a connection attempt. Its result and handshakes arrive when the caller runs the steps.</summary>
    public DialStep? BeginDial(Host dialer, MemberId peer)
    {
        if (!_runningHosts.TryGetValue(peer.Value, out var listener) || !CanReach(dialer, listener))
        {
            return () =>
            {
                dialer.BootstrapMachine.OnDialFailed(peer, isReachable: false);
                OpenLogIfBootstrapped(dialer);
                return null;
            };
        }

        var request = CreateHandshake(dialer, peer);
        return () =>
        {
            var rejection = ReceiveHandshake(listener, request);
            var response = CreateHandshake(listener, request.From) with { IsReplyToOutboundDial = true };
            return () =>
            {
                if (ReceiveHandshake(dialer, response) is null && rejection is null)
                {
                    listener.Metadata = listener.Metadata.WithPeerIncarnationRecord(
                        request.From,
                        dialer.BootstrapMachine.Identity.Incarnations[^1]
                    );
                }

                return null;
            };
        };
    }

    public Handshake CreateHandshake(Host host, MemberId peer)
    {
        UpdateHandshakeContext(host);
        return host.BootstrapMachine.CreateOutgoingHandshake(
            peer,
            host.IsLogOpen ? host.Metadata.GetPeerIncarnationRecord(peer) : null
        ) with
        {
            ArrivedOverMutualTls = IsSecure,
        };
    }

    public HandshakeRejection? ReceiveHandshake(Host host, Handshake handshake)
    {
        UpdateHandshakeContext(host);
        var rejection = host.BootstrapMachine.HandleHandshake(handshake);
        if (handshake.IsSenderRolledBack)
        {
            host.Metadata = host.Metadata.WithPeerIncarnationUnknown(handshake.From);
        }

        OpenLogIfBootstrapped(host);
        return rejection;
    }

    /// <summary>Returns whether the machine is part of a quorum, which means that it could issue IDs.</summary>
    public bool IsHostInQuorum(Host host)
    {
        if (host.State != BootstrapState.Bootstrapped)
        {
            return false;
        }

        // In a named cluster, a wiped data directory can get the same directory ID as before. The peers then treat the
        // directory as an outdated copy and reject its member. Do not count such a member toward the quorum.
        var configuration = host.BootstrapMachine.Identity.Configuration!;
        var reachableVoters = _runningHosts.Values.Count(other =>
            other.State == BootstrapState.Bootstrapped
            && CanReach(host, other)
            && other.BootstrapMachine.Identity.Configuration!.ClusterId == configuration.ClusterId
            && configuration.FindByDirectoryId(other.BootstrapMachine.Identity.DirectoryId) is { IsVoter: true }
            && !IsHostRolledBackAccordingToPeer(host, other)
            && !IsHostRolledBackAccordingToPeer(other, host)
        );
        return 2 * reachableVoters > configuration.Membership.Voters.Count;
    }

    private static bool IsHostRolledBackAccordingToPeer(Host host, Host peer) =>
        peer.Metadata.GetPeerIncarnationRecord(new MemberId(host.MemberNumber)) is { RecordNumber: > 0 } lastSeen
        && !host.BootstrapMachine.Identity.Incarnations.Contains(lastSeen);

    private bool CanReach(Host from, Host to) =>
        IsolatedMemberNumbers.Contains(from.MemberNumber) == IsolatedMemberNumbers.Contains(to.MemberNumber);

    private void UpdateHandshakeContext(Host host)
    {
        var hasLeader = IsHostInQuorum(host);
        host.HasLogEntries |= hasLeader;
        var metadata = host.IsLogOpen ? host.Metadata : null;
        host.BootstrapMachine.HandshakeContext = new LocalHandshakeContext(
            NowUnixMs,
            hasLeader,
            metadata,
            IsLogEmpty: !host.HasLogEntries
        );
    }

    private void OpenLogIfBootstrapped(Host host)
    {
        if (host.State == BootstrapState.Bootstrapped && !host.IsLogOpen)
        {
            NowUnixMs++;
            UpdateHandshakeContext(host);
            var identity = host.BootstrapMachine.Identity;
            var incarnation = IncarnationRecord.GetBaseIncarnation(identity.MemberIdWithGeneration) + (ulong)NowUnixMs;
            var record = new IncarnationRecord(incarnation, RecordNumber: (ulong)identity.Incarnations.Count + 1);
            host.BootstrapMachine.OnStorageOpened(host.BootstrapMachine.CreateIdentityForStart(record));
        }
    }

    /// <summary>A machine with its command line and its data directory.</summary>
    internal sealed class Host(
        int address,
        MemberId[] configuredMembers,
        string clusterName = "",
        bool bootstrap = false
    )
    {
        public int MemberNumber => address;
        public MemberId[] ConfiguredMemberIds => configuredMembers;
        public string ClusterName => clusterName;
        public bool IsBootstrapEnabled => bootstrap;
        public BootstrapMachine BootstrapMachine { get; set; } = null!;
        public MemberMetadata Metadata { get; set; } = MemberMetadata.Empty;
        public bool HasLogEntries { get; set; }
        public BootstrapState State => BootstrapMachine.State;
        public bool IsLogOpen => BootstrapMachine.FlushedRecordNumber > 0;

        /// <summary>The members that this machine dials.</summary>
        public List<MemberId> PeerMemberIds =>
            [
                .. (
                    BootstrapMachine.Identity.Configuration?.Members.Select(entry => entry.Id) ?? configuredMembers
                ).Where(member => member.Value != address),
            ];
    }
}
