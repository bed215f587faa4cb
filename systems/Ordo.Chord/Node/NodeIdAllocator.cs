using Grpc.Core;
using Ordo.Chord.Client;
using Ordo.Chord.Core;
using Ordo.CommandLine;

namespace Ordo.Chord.Node;

/// <summary>Finds places for the nodes of an address.</summary>
/// <remarks>
/// In a wide ring they are the address's own. In a small one another node may have them already; then the next ones are
/// taken that the address leads to.
/// </remarks>
internal static class NodeIdAllocator
{
    /// <summary>In a wider ring no two nodes ever meet at a place.</summary>
    private const int MaxBitsForCollisionCheck = 16;

    /// <summary>Finds as many places as an address is to have.</summary>
    /// <param name="count">How many. Fewer are given where the ring has no more.</param>
    /// <param name="seed">A node of the ring; null for a ring that begins.</param>
    /// <exception cref="CommandException">The ring is full.</exception>
    public static async Task<List<RingId>> AllocateAsync(
        IdSpace space,
        HostAndPort self,
        int count,
        HostAndPort? seed,
        CancellationToken cancellation
    )
    {
        var selfAddress = self.ToString();
        if (space.Bits > MaxBitsForCollisionCheck)
        {
            return [.. Enumerable.Range(0, count).Select(number => space.HashNodeAddress(selfAddress, number))];
        }

        var usedIds = seed is null ? [] : await GetUsedIdsAsync(seed, selfAddress, cancellation);
        var freeIds = GetCandidateIds(space, selfAddress)
            .Distinct()
            .Where(id => !usedIds.Contains(id))
            .Take(count)
            .ToList();
        return freeIds.Count > 0
            ? freeIds
            : throw new CommandException($"the ring at {seed} is full: all its {1L << space.Bits} places are taken.");
    }

    /// <summary>The places that an address leads to, and after as many as the ring has simply all of them.</summary>
    private static IEnumerable<RingId> GetCandidateIds(IdSpace space, string address)
    {
        var size = 1 << space.Bits;
        return Enumerable
            .Range(0, size)
            .Select(number => space.HashNodeAddress(address, number))
            .Concat(Enumerable.Range(0, size).Select(number => space.NumberToId(number)));
    }

    /// <summary>
    /// The places of others. Whoever stood at this address before is gone, since its port is this node's.
    /// </summary>
    private static async Task<HashSet<RingId>> GetUsedIdsAsync(
        HostAndPort seed,
        string selfAddress,
        CancellationToken cancellation
    )
    {
        using var crawler = new RingCrawler(seed);
        try
        {
            var ring = await crawler.CrawlAsync(cancellation);
            return
            [
                .. ring
                    .Nodes.Where(node => node.Address != selfAddress)
                    .Select(node => RingId.TryParse(node.Id, out var id) ? id : default),
            ];
        }
        catch (RpcException)
        {
            // It has fallen silent again: the join will say so, and whether the place is free.
            return [];
        }
    }
}
