using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Client;
using Ordo.Systems.Labs.Chord.Core;

namespace Ordo.Systems.Labs.Chord.Node;

/// <summary>Chooses the IDs of a host's virtual nodes in a ring without a registry.</summary>
/// <remarks>The IDs are hashes of the address. In a small ID space, IDs that other nodes use are skipped.</remarks>
internal static class NodeIdAllocator
{
    /// <summary>
    /// The largest ID length for which a node checks which IDs are in use before it joins. With longer IDs, a collision
    /// is unlikely.
    /// </summary>
    private const int MaxBitsForCollisionCheck = 16;

    /// <summary>Returns one ID for each virtual node.</summary>
    /// <param name="count">The number of IDs. Fewer are returned if the ring has too few free IDs.</param>
    /// <param name="seed">A node of the ring, or null for a new ring.</param>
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
            : throw new CommandException(
                $"the ring at {seed} is full. All {1L << space.Bits} IDs are in use. Stop a node, or start a new "
                    + "ring with a larger --bits value."
            );
    }

    /// <summary>
    /// Returns candidate node IDs in order of preference. The list starts with hashes of the address. Those IDs may all
    /// be taken, so the list continues with every possible ID.
    /// </summary>
    private static IEnumerable<RingId> GetCandidateIds(IdSpace space, string address)
    {
        var size = 1 << space.Bits;
        return Enumerable
            .Range(0, size)
            .Select(number => space.HashNodeAddress(address, number))
            .Concat(Enumerable.Range(0, size).Select(number => space.NumberToId(number)));
    }

    /// <summary>
    /// Returns the IDs that other hosts use. Nodes listed with this host's address are ignored. They must belong to an
    /// earlier process, because this process now listens on that port.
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
            // The seed has become unreachable. The join will report that, and will also detect an ID collision.
            return [];
        }
    }
}
