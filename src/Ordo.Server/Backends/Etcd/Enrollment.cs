using System.Globalization;
using System.Text;
using Grpc.Core;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Replication.Wire;
using Ordo.Server.Runtime;
using Ordo.Storage;

namespace Ordo.Server.Backends.Etcd;

/// <summary>
/// Makes sure that a member's directory and the keys below a prefix are of one cluster, and of one history.
/// </summary>
internal sealed class Enrollment(EtcdKeys keys, CarrierMember member)
{
    private const string KnownFile = "etcd"; // The newest batch that the member had, which may be newer than its snapshot.

    private readonly Lock _file = new();
    private readonly Hello _own = member.Greeting;
    private readonly long _ageMs = member.Recovered.State.TimeMs;
    private readonly long _boot = (long)member.Recovered.Start.Boot;
    private long _known;

    private string Directory => $"directories/{_own.From}";

    private string Start => $"starts/{_own.From}";

    private string Mark => _own.Mark.ToString();

    /// <summary>
    /// Enrolls the member. Returns null on success, or the reason why the member has to wait for a cluster.
    /// </summary>
    /// <param name="revision">Where its snapshot ends.</param>
    /// <exception cref="MemberInvariantException">It does not belong here.</exception>
    public async Task<string?> TryEnterAsync(long revision, bool bootstrap)
    {
        var known = SmallFile.TryLoad(member.Disk, KnownFile);
        var isRestored = revision == EtcdLeader.Restored;
        KeysRead found;
        while ((found = await keys.ReadAsync(Directory, Start, "members/"))[Directory] is null)
        {
            if (known is not null)
            {
                throw new MemberInvariantException(
                    $"Nothing below '{keys.Prefix}' in etcd knows this member, which has run before: this is another etcd, or another prefix (etcd:prefix)."
                );
            }

            List<Hello> others = [.. found.Below("members/").Select(other => other.Greeting)];
            if (others.Count == 0 && !isRestored)
            {
                if (!bootstrap)
                {
                    return $"Below '{keys.Prefix}' in etcd there is no cluster, and this member waits for one. See "
                        + "whether etcd:prefix is right; to begin a new cluster, start a member once with --bootstrap.";
                }

                if (await member.CheckPeers() is { } reason)
                {
                    if ((await keys.ReadAsync("members/")).Below("members/").Any())
                    {
                        continue; // The peer has bootstrapped this very cluster in the meantime.
                    }

                    return $"This member does not bootstrap. There is no cluster below '{keys.Prefix}' in etcd, but "
                        + reason;
                }
            }

            EnsureSameCluster(others, isRestored);

            // A new cluster's age begins at the wall clock of whoever comes first, so that people can read times.
            RequestOp[] beginning =
                others.Count > 0
                    ? []
                    :
                    [
                        keys.Put("floor", revision),
                        keys.Put(
                            "clock",
                            _ageMs > 0 ? _ageMs : TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds()
                        ),
                    ];
            await keys.WriteIfAsync(
                keys.NotPutSince(KeyRange.Of("members/"), found.Revision),
                [keys.Put(Directory, Mark), Greeting(), .. beginning]
            );
        }

        if (found[Directory]!.Text != Mark)
        {
            throw new MemberInvariantException(
                $"Below '{keys.Prefix}' in etcd another directory is member {_own.From}. Give each cluster a prefix of its own (etcd:prefix). If the directory of this member was lost, give the new one a number that no member had."
            );
        }

        if (found[Start]?.Number > _boot)
        {
            throw new MemberInvariantException(
                $"This is an older copy of the directory of member {_own.From}, which has been started since. Put the newest one back; if it is lost, give a new one a number that no member had."
            );
        }

        if (known is null)
        {
            SmallFile.Save(member.Disk, KnownFile, "0 "u8);
        }

        await keys.WriteAsync(Greeting(), keys.Put(Start, _boot));
        return null;
    }

    /// <summary>Why the member stops when etcd was set back before it has started; else null.</summary>
    /// <remarks>What it had beyond its snapshot must be there, unless the log was cut behind it.</remarks>
    public async Task<MemberInvariantException?> FindLossAsync(long revision)
    {
        var known = Encoding.UTF8.GetString(SmallFile.TryLoad(member.Disk, KnownFile)!).Split(' ');
        (_known, var name) = (long.Parse(known[0], CultureInfo.InvariantCulture), BatchName.Log + known[1]);
        var found = await keys.ReadAsync(_known > revision ? ["lost", "floor", name] : ["lost"]);
        return LossIn(found)
            ?? (
                _known > revision && found[name]?.Created != _known && found.Floor <= _known
                    ? await SetBackAsync()
                    : null
            );
    }

    /// <summary>
    /// Notes the newest batch that the member has, so that an etcd that was set back is known after a restart, too.
    /// </summary>
    public void Remember(StoredKey? newest)
    {
        lock (_file)
        {
            try
            {
                if (IsNews(newest))
                {
                    SmallFile.Save(
                        member.Disk,
                        KnownFile,
                        Encoding.UTF8.GetBytes($"{newest!.Created} {newest.Name[BatchName.Log.Length..]}")
                    );
                    _known = newest.Created;
                }
            }
            catch (DiskFullException)
            {
                // The member refuses commands until there is room, and then this is noted.
            }
        }
    }

    public bool IsNews(StoredKey? newest) => newest?.Created > Volatile.Read(ref _known);

    /// <summary>
    /// Tells members that had less, and so cannot notice it, that etcd was set back. Gives why this one stops.
    /// </summary>
    public async Task<MemberInvariantException> SetBackAsync()
    {
        try
        {
            if ((await keys.ReadAsync(Directory))[Directory]?.Text == Mark)
            {
                await keys.WriteIfAsync(keys.Absent("lost"), keys.Put("lost", _own.From.Value));
            }
        }
        catch (RpcException failure) when (EtcdConnection.IsFull(failure))
        {
            // Nor does it take the commands of the others.
        }

        return Lost("this member");
    }

    /// <exception cref="MemberInvariantException">Some member has found that etcd was set back.</exception>
    public void EnsureNotLost(KeysRead found)
    {
        if (LossIn(found) is { } loss)
        {
            throw loss;
        }
    }

    private MemberInvariantException? LossIn(KeysRead found) =>
        found["lost"] is { } finder ? Lost($"member {finder.Number}") : null;

    private MemberInvariantException Lost(string who) =>
        new(
            $"etcd does not hold the newest commands of {who} any more: it was set back to an older snapshot, or somebody removed keys below '{keys.Prefix}'. This member has saved what it had, or what is left in etcd. How to go on with that: 'On an etcd' in docs/OPERATIONS.md."
        );

    /// <summary>
    /// Whoever comes for the first time must know the name of the cluster, and look for the others where they are.
    /// </summary>
    private void EnsureSameCluster(List<Hello> others, bool isRestored)
    {
        if (isRestored && others.Count > 0)
        {
            throw new MemberInvariantException(
                $"Below '{keys.Prefix}' in etcd there is a cluster already. Give the restored one a new prefix (etcd:prefix)."
            );
        }

        if (others.Exists(other => other.Roster?.Cluster != _own.Roster!.Cluster))
        {
            throw new MemberInvariantException(
                $"Below '{keys.Prefix}' in etcd there is a cluster of another name. Give each cluster a prefix of its own (etcd:prefix), and all its members the same cluster:name."
            );
        }

        var listed = others.FindAll(other => PlaceOf(other) is not null); // Some may have been taken out of the list.
        if ((listed.Count > 0 ? listed : others).Find(other => PlaceOf(other) != other.Peers) is { } stranger)
        {
            throw new MemberInvariantException(
                $"Below '{keys.Prefix}' in etcd member {stranger.From} is at {stranger.Peers}, and the list of members here says {PlaceOf(stranger) ?? "that there is none"}. Give each cluster a prefix of its own (etcd:prefix), and all its members the same list."
            );
        }

        string? PlaceOf(Hello other) => _own.Roster![other.From.Value]?.Peers;
    }

    private RequestOp Greeting()
    {
        var writer = new ByteWriter();
        HelloCodec.Write(writer, _own);
        return keys.Put($"members/{_own.From}", writer.WrittenMemory);
    }
}
