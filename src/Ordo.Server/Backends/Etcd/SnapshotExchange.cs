using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Server.Runtime;
using Ordo.Storage;

namespace Ordo.Server.Backends.Etcd;

/// <summary>
/// Whoever comes when the log is cut gets the snapshot of another member, through etcd, which both reach for certain.
/// </summary>
internal sealed class SnapshotExchange(EtcdKeys keys, LeaderGate gate, CarrierMember member)
{
    private readonly MemberId _self = member.Greeting.From;

    private string Wanted => $"wanted/{_self}";

    /// <summary>
    /// Tells where the snapshot ends with which the member begins, whatever was told before: it needs no other one.
    /// </summary>
    public Task BeginAsync() =>
        keys.WriteAsync(
            keys.Put($"covered/{_self}", gate.Ask(leader => leader.Covered)),
            keys.Delete(Wanted),
            keys.Delete($"snapshot/{_self}/")
        );

    /// <summary>Asks for a snapshot, and gives it to the member.</summary>
    public async Task BorrowAsync(CancellationToken stop)
    {
        await keys.WriteAsync(keys.Put(Wanted, ""));
        while (
            (await keys.ReadAsync(Wanted))[Wanted]?.Text is not { Length: > 0 } lender || !await TryInstallAsync(lender)
        )
        {
            await Task.Delay(EtcdCarrier.TendEvery, stop);
        }

        await BeginAsync();
    }

    /// <summary>Lays the newest snapshot out for each member that asks.</summary>
    /// <param name="room">How many bytes etcd may take.</param>
    public async Task LendAsync(KeysRead found, long room)
    {
        foreach (var wanted in found.Below("wanted/").Where(wanted => wanted.Value.IsEmpty))
        {
            if (gate.Ask(leader => leader.Covered) < found.Floor)
            {
                member.Post(new SnapshotDueInput()); // It is lent the next time.
                return;
            }

            try
            {
                await LayOutAsync(wanted, room);
            }
            catch (DamagedException damage)
            {
                member.Post(new DamageInput(damage.Finding)); // It is written anew, and lent the next time.
            }
        }
    }

    /// <summary>False when the member has not taken all of it: a disk without room forgets what it has.</summary>
    private async Task<bool> TryInstallAsync(string lender)
    {
        for (var offset = 0L; offset < long.MaxValue; )
        {
            if ((await keys.ReadAsync($"snapshot/{_self}/{lender}/{offset:x16}")).Keys is not [var stored])
            {
                await keys.WriteAsync(keys.Put(Wanted, "")); // A lender whose answer was lost has taken it back.
                return false;
            }

            var piece = stored.Message<SnapshotChunk>();
            if (piece.Bytes.IsEmpty)
            {
                throw new MemberInvariantException(
                    $"The state of this cluster takes {(piece.Total + 1023) >> 10} KiB, and etcd has no room to pass it on. Raise etcd:maxBytes for all members while this one comes."
                );
            }

            gate.Tell(leader => leader.Install(piece));
            offset = offset + piece.Bytes.Length < piece.Total ? offset + piece.Bytes.Length : long.MaxValue;
            if (!await gate.MemberAsync(leader => leader.Installed >= offset))
            {
                return false;
            }
        }

        return true;
    }

    private async Task LayOutAsync(StoredKey wanted, long room)
    {
        var place = $"snapshot/{wanted.Name["wanted/".Length..]}/{_self}/";
        await keys.WriteAsync(keys.Delete(place));
        foreach (var part in member.Snapshot())
        {
            var fits = 2 * part.Total <= room;
            await keys.WriteAsync(
                keys.Put(
                    $"{place}{part.Offset:x16}",
                    StoredKey.ValueOf(
                        new SnapshotChunk(
                            part.Term,
                            part.Index,
                            part.Term,
                            part.Offset,
                            part.Total,
                            fits ? part.Bytes : default
                        )
                    )
                )
            );
            if (!fits)
            {
                break;
            }
        }

        if (!await keys.WriteIfAsync(keys.Unchanged(wanted), keys.Put(wanted.Name, $"{_self}")))
        {
            await keys.WriteAsync(keys.Delete(place)); // Somebody else was quicker.
        }
    }
}
