using Ordo.Replication;
using Ordo.Server.Runtime;

namespace Ordo.Server.Backends.Etcd;

/// <summary>Takes out of the log what the snapshots of all members cover.</summary>
internal sealed class Trimming(EtcdKeys keys, CarrierMember member)
{
    private long _trimmed = EtcdLeader.Restored;

    /// <summary>Tells up to which revision this member's snapshot goes.</summary>
    public Task TellAsync(KeysRead found, long covered) =>
        found[$"covered/{member.Greeting.From}"] is { } told && told.Number < covered
            ? keys.WriteIfAsync(keys.Unchanged(told), keys.Put(told.Name, covered))
            : Task.CompletedTask;

    public async Task TrimAsync(KeysRead found)
    {
        var floor = member
            .Greeting.Roster!.Seats.Where(seat => seat.Id != Formation.Carrier)
            .Min(seat => found[$"covered/{seat.Id}"]?.Number ?? 0);

        // The floor rises before anything is gone, and whoever has slept does not set it back.
        if (
            floor <= _trimmed
            || (
                floor > found.Floor
                && !await keys.WriteIfAsync(
                    keys.NotPutSince(KeyRange.Of("floor"), found.Revision),
                    keys.Put("floor", floor)
                )
            )
        )
        {
            return;
        }

        await foreach (var page in keys.LogAsync(revision: 0))
        {
            for (var from = page.FindIndex(IsOld); from >= 0; )
            {
                // Old keys in a row go at once, unless a late put has come between them: then with the next floor.
                var count = page.Skip(from).TakeWhile(IsOld).Count();
                var row = new KeyRange(page[from].Name, KeyRange.After(page[from + count - 1].Name));
                await keys.WriteIfAsync(keys.NotPutSince(row, found.Revision), keys.Delete(row));
                from = page.FindIndex(from + count, IsOld);
            }
        }

        _trimmed = floor;

        bool IsOld(StoredKey batch) => batch.Created < floor;
    }
}
