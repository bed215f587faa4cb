using Grpc.Core;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Runtime;

namespace Ordo.Server.Backends.Etcd;

/// <summary>What members know of each other through etcd: who runs, how far each is, and who makes the age.</summary>
/// <remarks>Each has a lease, with which its keys go when it has ended.</remarks>
internal sealed class Presence(EtcdConnection etcd, EtcdKeys keys, CarrierMember member)
{
    private const int LeaseSeconds = 5;

    private readonly MemberId _self = member.Greeting.From;
    private readonly Dictionary<string, long> _greeted = [];
    private long _lease;

    /// <summary>What the member said last of itself.</summary>
    public MemberStatus? Status { get; set; }

    /// <summary>Gives the member what the others say, as if it were connected to them.</summary>
    public void Hear(KeysRead found)
    {
        foreach (
            var other in member
                .Greeting.Roster!.Seats.Select(seat => seat.Id)
                .Where(id => id != _self && id != Formation.Carrier)
        )
        {
            if (
                found[$"members/{other}"] is { } greeting
                && _greeted.GetValueOrDefault(greeting.Name) != greeting.Changed
            )
            {
                _greeted[greeting.Name] = greeting.Changed;
                member.Post(new GreetedInput(greeting.Greeting));
            }

            member.Post(
                found[$"status/{other}"] is { } status
                    ? new PeerInput(other, status.Message<MemberStatus>())
                    : new LinkDownInput(other)
            );
        }
    }

    /// <summary>
    /// Shows that the member runs, and gives whether it makes the age. Two that do so for a moment do no harm.
    /// </summary>
    public async Task<bool> ShowAsync(KeysRead found)
    {
        try
        {
            if (_lease == 0 || await etcd.KeepAliveAsync(_lease) is { TTL: <= 0 })
            {
                _lease = (
                    await etcd.CallAsync(
                        (server, call) =>
                            new Lease.LeaseClient(server).LeaseGrantAsync(
                                new LeaseGrantRequest { TTL = LeaseSeconds },
                                call
                            )
                    )
                ).ID;
            }

            var shown = found[$"status/{_self}"];
            if (
                Status is { } status
                && (shown?.Lease != _lease || shown.Message<MemberStatus>().Applied != status.Applied)
            )
            {
                await keys.WriteAsync(keys.Put($"status/{_self}", StoredKey.ValueOf(status), _lease));
            }

            return found["age"] is { } age
                ? age.Lease == _lease
                : await keys.WriteIfAsync(keys.Absent("age"), keys.Put("age", $"{_self}", _lease));
        }
        catch (RpcException failure) when (failure.StatusCode == StatusCode.NotFound)
        {
            return false; // The lease has ended before it was used.
        }
    }
}
