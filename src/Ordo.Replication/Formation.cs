using System.Security.Cryptography;
using System.Text;
using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication;

public sealed record DirectoryIdentity(MemberId Member, Guid Mark, Roster? Roster)
{
    /// <summary>Whether the member has started over it: from then on there must be a log.</summary>
    public bool Started { get; init; }

    /// <summary>The member's newest starts over it, the oldest first, each with the first record it wrote.</summary>
    public IReadOnlyList<Incarnation> Starts { get; init; } = [];

    /// <summary>Whether another member has found it to be an older copy.</summary>
    public bool IsOldCopy { get; init; }

    /// <summary>How and when the cluster was created.</summary>
    public ClusterOrigin Origin { get; init; }

    /// <summary>
    /// The ID of an existing cluster that this directory has found and does not belong to, or an empty ID. A directory
    /// without a cluster never bootstraps one after that. A directory with a cluster belongs to a duplicate.
    /// </summary>
    public Guid FoundCluster { get; init; }

    /// <summary>The member with its life, which the cluster gives it.</summary>
    public MemberId Id => Roster?.Of(Mark)?.Id ?? Member;
}

/// <summary>What two members tell each other first on every connection.</summary>
/// <param name="To">Nobody, when it is asked who is there.</param>
/// <param name="Level">The highest feature level that the greeting member knows (PROMISES 22).</param>
/// <param name="Remembered">
/// The greeted member's newest start and flushed record, as far as known; null until the log is read.
/// </param>
/// <param name="Peers">Where the greeting member says that others reach it.</param>
/// <param name="Api">Where clients do.</param>
/// <param name="IsSecure">Whether it speaks TLS to members that do.</param>
/// <param name="Program">The version of the program that it runs.</param>
/// <param name="IsDamaged">Whether its directory has lost something, so that it asks to go on with a new one.</param>
public sealed record Hello(
    MemberId From,
    MemberId To,
    Guid Mark,
    Roster? Roster,
    Incarnation? Remembered = null,
    bool IsOldCopy = false,
    int Level = FeatureLevel.Known,
    string Peers = "",
    string Api = "",
    bool IsSecure = false,
    bool IsDamaged = false,
    string Program = ""
)
{
    /// <summary>How and when the sender's cluster was created.</summary>
    public ClusterOrigin Origin { get; init; }

    /// <summary>The sender's <see cref="DirectoryIdentity.FoundCluster"/>.</summary>
    public Guid FoundCluster { get; init; }

    /// <summary>Whether the sender has no cluster and is still listening for an existing one.</summary>
    public bool IsListening { get; init; }

    /// <summary>Whether the sender knows a leader of its cluster.</summary>
    public bool HasLeader { get; init; }

    /// <summary>The sender's <see cref="LocalStatus.IsLogEmpty"/>.</summary>
    public bool IsLogEmpty { get; init; }

    /// <summary>A hash of the cluster name in the sender's configuration, or an empty ID if there is none.</summary>
    public Guid NameHash { get; init; }

    /// <summary>Whether the sender has no cluster and is allowed to bootstrap one.</summary>
    public bool MayBootstrap { get; init; }

    /// <summary>Whether the receiver dialed the sender. The receiver sets this; it is never sent.</summary>
    public bool IsResponse { get; init; }

    /// <summary>Whether the handshake arrived over mutual TLS. The receiver sets this; it is never sent.</summary>
    public bool IsAuthenticated { get; init; }
}

/// <summary>
/// Why a connection to a peer is of no use; <paramref name="Passes"/>: nothing is wrong with the peer.
/// </summary>
/// <param name="IsForLeader">The leader is to hear of it: the peer comes with a new directory, or asks for one.</param>
public sealed record Refusal(string Reason, bool Passes = false, bool IsForLeader = false);

public enum FormationState
{
    /// <summary>Its directory is part of a formed cluster: it may vote and acknowledge.</summary>
    Formed,

    /// <summary>It may bootstrap a cluster, and waits until <see cref="Bootstrapper"/> allows that.</summary>
    Forming,

    /// <summary>
    /// Its directory is new, and nobody said that a cluster is to be formed, or that it belongs to one.
    /// </summary>
    NotFormed,

    /// <summary>
    /// Its directory is new, but the cluster knows another one: what it acknowledged is lost (PROMISES 9).
    /// </summary>
    Emptied,

    /// <summary>
    /// Its directory is an older copy of what it had: part of what it acknowledged is lost (PROMISES 9).
    /// </summary>
    OldCopy,

    /// <summary>Part of what its directory held is lost: it asks the others to go on without that.</summary>
    Damaged,

    /// <summary>
    /// The cluster goes on without its directory and awaits another one: it may set this one aside, and begin anew.
    /// </summary>
    Replaced,

    /// <summary>The cluster goes on without it, or with another directory in its place.</summary>
    Removed,

    /// <summary>Its cluster was bootstrapped beside an existing one and has stopped for good.</summary>
    Duplicate,
}

/// <summary>
/// Forms a cluster once, and keeps a member whose directory was emptied or is an old copy from voting (PROMISES 9).
/// </summary>
/// <remarks>Every directory gets a random mark when it is made. The member with the lowest number forms the cluster
/// when it has met all the others, all new, and notes their marks: a new directory with another mark was emptied or
/// replaced, and takes part once the cluster has ordered that it does. Members tell each other the newest roster they
/// have applied. An older copy has the right mark; the others know it by what they remember of the member's starts and
/// records (after the crash vectors of Michael et al., "Recovering Shared Objects Without Stable Storage", DISC
/// 2017).</remarks>
public sealed class Formation
{
    /// <summary>
    /// How many starts a directory remembers; who was away for more of them cannot tell an older copy.
    /// </summary>
    private const int MaxStarts = 1000;

    private readonly IReadOnlyList<MemberId> _members;
    private readonly bool _isSecure;
    private readonly Bootstrapper _bootstrapper;
    private readonly Guid _nameHash;
    private readonly DuplicateDetector _duplicates;
    private bool _listens;

    /// <summary>
    /// Starts with what the directory holds. <paramref name="newCluster"/> is the id if this member is the one to form.
    /// </summary>
    /// <param name="members">Those of the configuration.</param>
    /// <param name="isSecure">Whether a cluster that it forms speaks TLS only.</param>
    /// <param name="name">The name of a cluster that a quorum of its members may bootstrap, or an empty string.</param>
    /// <param name="listens">Whether an empty directory waits for <see cref="EndListening"/>.</param>
    public Formation(
        IReadOnlyList<MemberId> members,
        DirectoryIdentity identity,
        bool bootstrap,
        Guid newCluster,
        bool isSecure = false,
        string name = "",
        bool listens = false
    )
    {
        _members = members;
        _isSecure = isSecure;
        _bootstrapper = new Bootstrapper(members, identity, newCluster, name, isSecure);
        _nameHash = name.Length > 0 ? IdOf(name) : Guid.Empty;
        _duplicates = new DuplicateDetector(_nameHash);
        _listens = listens;
        Identity = identity;
        if (identity.Roster is { } formed && Differs(formed, members) is { } difference)
        {
            throw new MemberInvariantException(difference);
        }

        var hasFoundCluster = identity.FoundCluster != Guid.Empty;
        State = identity switch
        {
            { IsOldCopy: true } => FormationState.OldCopy,
            { Roster: not null } => hasFoundCluster ? FormationState.Duplicate : FormationState.Formed,
            _ => bootstrap && !hasFoundCluster ? FormationState.Forming : FormationState.NotFormed,
        };
        TryForm();
    }

    /// <summary>What the directory is to hold; to be made durable before anything follows from it.</summary>
    public DirectoryIdentity Identity { get; private set; }

    public FormationState State { get; private set; }

    /// <inheritdoc cref="DirectoryIdentity.FoundCluster"/>
    public Guid FoundCluster => Identity.FoundCluster;

    /// <summary>Whether the member has no cluster and is still listening for an existing one.</summary>
    public bool IsListening => _listens && Identity.Roster is null;

    /// <summary>The configured members that are not known to be ready for a bootstrap.</summary>
    public IEnumerable<MemberId> NotReady => _bootstrapper.NotReady;

    /// <inheritdoc cref="Bootstrapper.IsWaitingForLeader"/>
    public bool IsWaitingForLeader => _bootstrapper.IsWaitingForLeader;

    /// <summary>The status of the member. The caller updates it before a handshake and before a start.</summary>
    public LocalStatus Status { get; set; }

    /// <summary>The newest record that this start has flushed; 0 until <see cref="Opened"/>.</summary>
    public ulong FlushedRecord { get; set; }

    private bool HasLeftCluster =>
        State is FormationState.Removed or FormationState.Replaced or FormationState.Duplicate;

    /// <summary>Creates the handshake that the caller is about to send on an open connection to a peer.</summary>
    public Hello HelloTo(MemberId peer, Incarnation? remembered = null)
    {
        _bootstrapper.OnSendingHandshake(peer);
        return new Hello(
            Identity.Id,
            peer,
            Identity.Mark,
            Identity.Roster,
            remembered,
            Identity.IsOldCopy,
            IsDamaged: State == FormationState.Damaged
        )
        {
            Origin = Identity.Origin,
            FoundCluster = FoundCluster,
            IsListening = IsListening,
            HasLeader = Status.HasLeader,
            IsLogEmpty = Status.IsLogEmpty,
            NameHash = _nameHash,
            MayBootstrap = State == FormationState.Forming,
        };
    }

    /// <summary>Ends the discovery period, in which an empty directory listens for an existing cluster.</summary>
    public void EndListening()
    {
        _listens = false;
        TryForm();
    }

    /// <inheritdoc cref="Bootstrapper.OnDialFailed"/>
    public void OnDialFailed(MemberId peer, bool isReachable)
    {
        _bootstrapper.OnDialFailed(peer, isReachable);
        TryForm();
    }

    /// <summary>What the directory is to hold, durably, before a new start over it is <see cref="Opened"/>.</summary>
    public DirectoryIdentity IdentityFor(Incarnation start) =>
        Identity with
        {
            Started = true,
            Starts = [.. Identity.Starts.TakeLast(MaxStarts - 1), start],
            Origin = Identity.Origin.UnixMs == 0 ? Identity.Origin with { UnixMs = Status.UnixMs } : Identity.Origin,
        };

    /// <summary>The new start is durable: from now on peers are greeted.</summary>
    public void Opened(DirectoryIdentity identity)
    {
        Identity = identity;
        FlushedRecord = identity.Starts[^1].Record;
    }

    /// <summary>
    /// Its log or its snapshot is damaged. False when no majority is left without it: people must decide.
    /// </summary>
    public bool TryAskForAnother()
    {
        var voters = Identity.Roster!.Membership.Voters;
        if (2 * voters.Count(voter => voter != Identity.Id) <= voters.Count)
        {
            return false;
        }

        State = State == FormationState.Formed ? FormationState.Damaged : State; // It may have learned meanwhile that the cluster went on.
        return true;
    }

    /// <summary>For a cluster that is formed at once, as <c>ordo up</c> does for its own members.</summary>
    /// <param name="voters">How many of them vote, the first ones; null for all.</param>
    public static IReadOnlyList<DirectoryIdentity> FormAtOnce(
        Guid cluster,
        IReadOnlyList<MemberId> members,
        Func<Guid> newMark,
        int? voters = null
    )
    {
        var marks = members.ToDictionary(member => member, _ => newMark());
        return
        [
            .. members.Select(member => new DirectoryIdentity(
                member,
                marks[member],
                Roster.Formed(cluster, marks, voters)
            )
            {
                Origin = ClusterOrigin.Bootstrapped,
            }),
        ];
    }

    /// <summary>
    /// A new directory in the cluster that a name and a list of members stand for, so that a majority can begin.
    /// </summary>
    /// <remarks>
    /// An emptied directory gets its mark again; it is known as an older copy by those who remember its starts.
    /// <see cref="Bootstrapper"/> replaces half of the cluster ID, so that every bootstrap has its own.
    /// </remarks>
    public static DirectoryIdentity ByName(
        string name,
        IReadOnlyList<MemberId> members,
        MemberId self,
        bool isSecure = false
    )
    {
        var marks = members.ToDictionary(member => member, member => IdOf($"{name}/{member}"));
        return new DirectoryIdentity(
            self,
            marks[self],
            Roster.Formed(IdOf($"{name} of {Numbers(members)}"), marks) with
            {
                IsSecure = isSecure,
            }
        )
        {
            Origin = ClusterOrigin.Bootstrapped,
        };
    }

    /// <summary>
    /// Whom members take for their leader where something else orders for them: no member may have this number.
    /// </summary>
    public static MemberId Carrier { get; } = new(MemberId.Max);

    /// <summary>A new directory under that leader, from which all members learn.</summary>
    /// <param name="members">All of them, and the leader.</param>
    public static DirectoryIdentity Under(string name, IReadOnlyList<MemberId> members, DirectoryIdentity own) =>
        own with
        {
            Roster = new Roster(
                IdOf(name),
                [
                    .. members
                        .Select(member => new Seat(
                            member,
                            member == own.Member ? own.Mark : IdOf($"{name}/{member}"),
                            Votes: member == Carrier,
                            IsToVote: member == Carrier
                        ))
                        .OrderBy(seat => seat.Id.Value),
                ]
            ),
        };

    /// <summary>
    /// Takes a peer's hello. Gives why the connection is of no use, or null when messages may flow on it.
    /// </summary>
    public Refusal? Take(Hello hello)
    {
        // This comes first, because another cluster may list this address under any member number.
        DiscoverOtherCluster(hello);
        if (State == FormationState.Duplicate)
        {
            return new Refusal(
                $"Member {Identity.Member} belongs to a duplicate cluster and has stopped.",
                Passes: true
            );
        }

        if (hello.To.IsNone)
        {
            return new Refusal("Only asked who is there.", Passes: true);
        }

        if (
            hello.To.Value != Identity.Member.Value
            || hello.From.Value == Identity.Member.Value
            || (Identity.Roster is null && hello.Roster is null && !_members.Contains(hello.From))
        )
        {
            return new Refusal(
                $"Member {hello.From} looks for member {hello.To}; this is member {Identity.Member}. Compare the member lists of both."
            );
        }

        if (Identity.Roster is null && Learn(hello) is { } difference)
        {
            return new Refusal(difference);
        }

        if (Identity.Roster is not { } roster)
        {
            return NotFormedYet(Identity.Member);
        }

        if (hello.Roster is { } theirs && theirs.Cluster == roster.Cluster)
        {
            Follow(theirs);
        }

        return Judge(Identity.Roster, hello) ?? JudgeSelf(hello);
    }

    /// <summary>A roster is ordered, and applied by some member: if it is newer, it is right.</summary>
    public void Follow(Roster roster)
    {
        if (HasLeftCluster || roster.Version <= Identity.Roster!.Version)
        {
            return;
        }

        if (roster.Of(Identity.Mark) is null)
        {
            State = roster[Identity.Member.Value] is { IsAwaited: true }
                ? FormationState.Replaced
                : FormationState.Removed;
        }
        else
        {
            Identity = Identity with { Roster = roster };
        }
    }

    /// <summary>A peer must remember nothing of this directory that is not in it.</summary>
    private Refusal? JudgeSelf(Hello hello)
    {
        if (HasLeftCluster)
        {
            return new Refusal($"Member {Identity.Member} does not belong to the cluster any more.", Passes: true);
        }

        if (State == FormationState.Damaged)
        {
            return DamagedOf(Identity.Member);
        }

        if (State == FormationState.Formed && (FlushedRecord == 0 || hello.Remembered is null))
        {
            return new Refusal(
                $"Member {(FlushedRecord == 0 ? Identity.Member : hello.From)} still reads its log.",
                Passes: true
            );
        }

        if (State == FormationState.Formed && !Holds(hello.Remembered!.Value))
        {
            Identity = Identity with { IsOldCopy = true };
            State = FormationState.OldCopy;
        }

        return State == FormationState.OldCopy ? OldCopyOf(Identity.Member) with { Passes = true } : null; // Nothing is wrong with the peer.
    }

    private bool Holds(Incarnation remembered)
    {
        var starts = Identity.Starts;
        for (var place = starts.Count - 1; place >= 0; place--)
        {
            if (starts[place].Boot == remembered.Boot)
            {
                return remembered.Record <= (place == starts.Count - 1 ? FlushedRecord : starts[place + 1].Record - 1);
            }
        }

        return remembered.Boot <= Incarnation.FirstBoot(Identity.Id)
            || remembered == Incarnation.Unknown
            || (starts.Count == MaxStarts && remembered.Boot < starts[0].Boot);
    }

    private static Refusal OldCopyOf(MemberId member) =>
        new(
            $"The directory of member {member} is an older copy of the one it had, which had acknowledged more. "
                + $"It does not vote; give it back its newest directory, or, if that is lost, an empty one, and run 'ordo cluster replace {member}'."
        );

    private static Refusal DamagedOf(MemberId member) =>
        new(
            $"The directory of member {member} is damaged: it waits until the leader lets it begin anew.",
            Passes: true,
            IsForLeader: true
        );

    private static Refusal NotFormedYet(MemberId member) =>
        new($"Member {member} is not part of a formed cluster yet.", Passes: true);

    /// <summary>
    /// Who belongs to a cluster stands in its roster; where they are, until the first change, in the configuration
    /// only.
    /// </summary>
    private static string? Differs(Roster roster, IReadOnlyList<MemberId> members) =>
        roster.Version > 0 || roster.Seats.All(seat => members.Contains(seat.Id))
            ? null
            : $"Cluster {roster.Cluster} was formed with the members {Numbers(roster.Seats.Select(seat => seat.Id))}, but the configuration names {Numbers(members)}. Name all of them.";

    private static string Numbers(IEnumerable<MemberId> members) =>
        string.Join(", ", members.Select(member => member.Value).Order());

    private static Guid IdOf(string name)
    {
        var id = SHA256.HashData(Encoding.UTF8.GetBytes(name)).AsSpan(0, 16);
        id[6] = (byte)((id[6] & 0x0F) | (Roster.NameBased << 4));
        id[8] = (byte)((id[8] & 0x3F) | 0x80);
        return new Guid(id, bigEndian: true);
    }

    /// <summary>Handles a handshake that reveals an existing cluster to which this directory does not belong.</summary>
    private void DiscoverOtherCluster(Hello hello)
    {
        var requiresTls = _isSecure || Identity.Roster is { IsSecure: true };
        if (hello.Roster is not { } theirs || (requiresTls && !hello.IsAuthenticated))
        {
            return;
        }

        if (Identity.Roster is not { } own)
        {
            if (_bootstrapper.IsFromExistingCluster(hello))
            {
                var hasLostData = theirs[Identity.Member.Value] is { IsAwaited: false };
                Found(theirs.Cluster, hasLostData ? FormationState.Emptied : FormationState.NotFormed);
            }

            return;
        }

        // A handshake without a receiver comes from 'ordo cluster add'. A mistyped address must not stop a cluster.
        if (State != FormationState.Formed || hello.To.IsNone)
        {
            return;
        }

        if (theirs.Cluster != own.Cluster)
        {
            if (_duplicates.IsDuplicate(Identity, Status, hello))
            {
                Found(theirs.Cluster, FormationState.Duplicate);
            }
        }
        else if (hello.FoundCluster != Guid.Empty && own.Of(hello.Mark) is not null)
        {
            // The existing cluster may list only some of the members, so they pass the stop on to the others.
            Found(hello.FoundCluster, FormationState.Duplicate);
        }
    }

    private void Found(Guid cluster, FormationState state)
    {
        State = state;
        if (cluster != FoundCluster)
        {
            Identity = Identity with { FoundCluster = cluster };
        }
    }

    private string? Learn(Hello hello)
    {
        if (hello.Roster is { } roster && roster.Of(Identity.Mark) is not null)
        {
            if (Differs(roster, _members) is { } difference)
            {
                return difference;
            }

            Adopt(Identity with { Roster = roster, Origin = hello.Origin, FoundCluster = hello.FoundCluster });
        }
        else if (!_bootstrapper.IsFromExistingCluster(hello))
        {
            _bootstrapper.OnHandshake(hello);
            TryForm();
        }

        return null;
    }

    private static Refusal? Judge(Roster roster, Hello hello)
    {
        if (hello.Roster is { } theirs && theirs.Cluster != roster.Cluster)
        {
            return new Refusal(
                $"Member {hello.From} belongs to cluster {theirs.Cluster}, this member to {roster.Cluster}. "
                    + "Give the one that is in the wrong cluster its own directory."
            );
        }

        if (roster[hello.From.Value] is not { } seat)
        {
            return hello.Roster is null
                ? new Refusal(
                    $"Member {hello.From} is no member of cluster {roster.Cluster}. To have it join, run 'ordo cluster add' with the address of its peer port."
                )
                : new Refusal($"Member {hello.From} was removed from cluster {roster.Cluster}.", Passes: true); // It learns so, and says it.
        }

        if (seat.IsAwaited)
        {
            return new Refusal(
                $"Member {hello.From} waits until the leader lets it join.",
                Passes: true,
                IsForLeader: true
            );
        }

        if (roster.IsNamed && hello.Roster is null && hello.FoundCluster == Guid.Empty)
        {
            return NotFormedYet(hello.From); // It gets the mark of its entry when it joins.
        }

        if (seat.Mark != hello.Mark)
        {
            return new Refusal(
                $"The directory of member {hello.From} is not the one that cluster {roster.Cluster} knows. "
                    + $"It does not vote; give it back its directory, or, if that is lost, run 'ordo cluster replace {hello.From}'."
            );
        }

        return hello.IsOldCopy ? OldCopyOf(hello.From)
            : hello.IsDamaged ? DamagedOf(hello.From)
            : hello.Roster is null ? NotFormedYet(hello.From)
            : seat.Id != hello.From
                ? new Refusal(
                    $"Member {hello.From} greets as a program of before, and is to greet again.",
                    Passes: true
                )
            : null;
    }

    private void TryForm()
    {
        if (State == FormationState.Forming && _bootstrapper.TryComplete(_listens) is { } identity)
        {
            Adopt(identity);
        }
    }

    private void Adopt(DirectoryIdentity identity)
    {
        Identity = identity;
        State = identity.FoundCluster == Guid.Empty ? FormationState.Formed : FormationState.Duplicate;
    }
}
