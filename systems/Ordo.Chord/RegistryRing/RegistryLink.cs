using System.Globalization;
using Grpc.Core;
using Ordo.Chord.Classic;
using Ordo.Chord.Core;
using Ordo.Chord.Node;
using Ordo.CommandLine;
using NodeRef = Ordo.Chord.Core.NodeRef;

namespace Ordo.Chord.RegistryRing;

/// <summary>A node's place in a registry's table: asks for it, follows the table, and gives it back.</summary>
/// <param name="kinds">Finds out who in the table speaks what.</param>
/// <param name="warn">Gets a line when the registry falls silent, and when it is back.</param>
internal sealed class RegistryLink(HostAndPort registry, HostAndPort self, PeerKinds kinds, Action<string> warn)
    : IDisposable
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Registration is the first call of a new process, so it includes start-up work, and the node exits if it fails.
    /// </summary>
    private static readonly TimeSpan RegistrationTimeout = TimeSpan.FromSeconds(15);

    /// <summary>How often the table is asked for.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private readonly ClassicPeer _registry = new(registry, CallTimeout);
    private readonly SemaphoreSlim _one = new(1);
    private bool _hasProblem;

    public int Id { get; private set; }

    /// <summary>Asks for a place.</summary>
    /// <returns>m: the ring has 2^m places.</returns>
    /// <exception cref="RpcException">
    /// The registry is silent or talks nonsense; FAILED_PRECONDITION: it has no place.
    /// </exception>
    public async Task<int> RegisterAsync(CancellationToken cancellation)
    {
        using var registration = new ClassicPeer(registry, RegistrationTimeout);
        var answer = await registration.RegisterAsync(self, cancellation);
        if (answer.Id == ClassicTexts.NoId)
        {
            throw new RpcException(new Status(StatusCode.FailedPrecondition, answer.M));
        }

        var isNumber = int.TryParse(answer.M, NumberStyles.None, CultureInfo.InvariantCulture, out var bits);
        if (!isNumber || bits is < 1 or > RingSpace.MaxClassicBits || answer.Id < 0 || answer.Id >= 1L << bits)
        {
            var nonsense = $"it gave the id {answer.Id} in a ring of '{answer.M}' bits, which makes no sense";
            throw new RpcException(new Status(StatusCode.FailedPrecondition, nonsense));
        }

        Id = answer.Id;
        return bits;
    }

    public async Task DeregisterAsync()
    {
        try
        {
            await _registry.DeregisterAsync(Id);
        }
        catch (RpcException failure)
        {
            warn($"the registry at {registry} was not told that node {Id} is gone: {failure.Status.Detail}");
        }
    }

    /// <summary>Follows the table until it is cancelled, or the node ends.</summary>
    public async Task FollowAsync(NodeHost host, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(PollInterval);
        try
        {
            while (!host.Ended.IsCompleted && await timer.WaitForNextTickAsync(stop))
            {
                await RefreshAsync(host, null, stop);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The node leaves.
        }
    }

    /// <summary>Looks at the table once, and gives the node what it says.</summary>
    /// <param name="asked">A place whose keys its owner has asked for in the classic protocol; null for none.</param>
    public async Task RefreshAsync(NodeHost host, int? asked, CancellationToken cancellation)
    {
        await _one.WaitAsync(cancellation);
        try
        {
            var table = await LookAsync(host.Options.Space, cancellation);
            if (table is null)
            {
                await RegisterAgainAsync(host, cancellation);
                table = await LookAsync(host.Options.Space, cancellation)
                    ?? throw new RpcException(
                        new Status(
                            StatusCode.FailedPrecondition,
                            $"node {Id}, which it has just taken in, is not in its table"
                        )
                    );
            }

            if (asked is { } place)
            {
                kinds.TakeForClassic(table.OwnerOf(host.Options.Space.FromNumber(place)));
            }

            await InstallAsync(host, table, cancellation);
            if (_hasProblem)
            {
                _hasProblem = false;
                warn($"the registry at {registry} answers again");
            }
        }
        catch (RpcException failure)
        {
            if (!_hasProblem && !host.Ended.IsCompleted)
            {
                _hasProblem = true;
                var isFull = failure.StatusCode == StatusCode.FailedPrecondition;
                var problem = isFull ? "has no place for this node any more" : "does not answer";
                warn($"the registry at {registry} {problem} ({failure.Status.Detail}): the ring goes on without it");
            }
        }
        finally
        {
            _one.Release();
        }
    }

    public void Dispose()
    {
        _registry.Dispose();
        _one.Dispose();
    }

    /// <summary>The table as the registry tells it; null when this node does not stand in it.</summary>
    private async Task<GivenTable?> LookAsync(RingSpace space, CancellationToken cancellation)
    {
        pft_output own;
        try
        {
            own = await _registry.PopulateFingerTableAsync(Id, cancellation);
        }
        catch (RpcException failure) when (failure.StatusCode == StatusCode.NotFound)
        {
            return null;
        }
        catch (RpcException failure) when (failure.StatusCode is StatusCode.Unknown or StatusCode.Internal)
        {
            // Registries of another make stumble over an id that they do not know.
            var known = await _registry.GetChordInfoAsync(cancellation);
            if (PlaceOf(known.Info) == true)
            {
                throw;
            }

            return null;
        }

        var (all, isWhole) = await AllAsync(own, cancellation);
        return PlaceOf(all) ?? !isWhole
            ? GivenTable.Read(
                space,
                new NodeRef(space.FromNumber(Id), self.ToString()),
                own.Predecessor,
                all.Concat(own.FingerTable)
            )
            : null;
    }

    /// <summary>
    /// All nodes of the table; those that this node's own fingers tell where the registry tells no more.
    /// </summary>
    private async Task<(IReadOnlyList<string> Entries, bool IsWhole)> AllAsync(
        pft_output own,
        CancellationToken cancellation
    )
    {
        try
        {
            return ((await _registry.GetChordInfoAsync(cancellation)).Info, true);
        }
        catch (RpcException failure) when (failure.StatusCode == StatusCode.Unimplemented)
        {
            return (own.FingerTable, false);
        }
    }

    /// <summary>
    /// Whether a table has this node under its id; false when that id is another node's, null when nobody has it.
    /// </summary>
    private bool? PlaceOf(IEnumerable<string> all)
    {
        bool? isOwn = null;
        foreach (var text in all)
        {
            if (ClassicEntry.TryParse(text, out var entry) && entry.Id == Id)
            {
                isOwn = isOwn == true || entry.Address == self.ToString();
            }
        }

        return isOwn;
    }

    private async Task InstallAsync(NodeHost host, GivenTable table, CancellationToken cancellation)
    {
        await kinds.FindOutAsync(table.Others, cancellation);
        await host.InstallAsync(table.Where(kinds.Knows), kinds.Classic, kinds.Silent, cancellation);
    }

    /// <summary>Comes again with another id, when the registry took this node for dead or lost its table.</summary>
    private async Task RegisterAgainAsync(NodeHost host, CancellationToken cancellation)
    {
        var before = Id;
        var space = host.Options.Space;
        if (await RegisterAsync(cancellation) is var bits && bits != space.Bits)
        {
            await DeregisterAsync();
            Id = before;
            throw new RpcException(
                new Status(
                    StatusCode.FailedPrecondition,
                    $"its ring has {bits} bits now, and this node is of one with {space.Bits}"
                )
            );
        }

        warn($"the registry at {registry} knew node {before} no more: this is node {Id} from now on");
        await host.MoveAsync(new NodeRef(space.FromNumber(Id), host.Address));
    }
}
