using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Ordo.Client;
using Ordo.Server.Embedded;
using Ordo.Server.Runtime;
using Ordo.Storage;

namespace Ordo.Testing;

/// <summary>A cluster of one member in the memory of a test, without files and sockets.</summary>
/// <remarks>
/// It is the member, the order and the state that a server runs, over a disk in memory. What a test takes from
/// <see cref="Client"/> it gets as from a server, and <see cref="Faults"/> lets calls fail as they do when servers
/// fail.
/// </remarks>
/// <example>
/// <code>
/// await using var ordo = await OrdoTestMember.StartAsync();
/// var shop = new Shop(ordo.Client);
/// ordo.Faults.DropResponses();
/// await Assert.ThrowsAsync&lt;OrdoOutcomeUnknownException&gt;(() =&gt; shop.PlaceOrderAsync("order-1"));
/// Assert.Equal(1, await shop.PlaceOrderAsync("order-1"));
/// </code>
/// </example>
public sealed class OrdoTestMember : IAsyncDisposable
{
    private readonly MemoryDisk _disk = new();
    private readonly TimeProvider _timeProvider;
    private volatile MemberHost _host = null!;

    private OrdoTestMember(OrdoTestOptions options)
    {
        _timeProvider = options.TimeProvider ?? new ManualWallClock(OrdoTestOptions.DefaultStartTime);
        Client = InProcessClient.ForTests(new FaultInjectingMember(Faults, () => _host), options.Timeout);
    }

    /// <summary>The client, to be given to what is tested.</summary>
    public IOrdoClient Client { get; }

    /// <summary>What goes wrong.</summary>
    public OrdoFaults Faults { get; } = new();

    /// <summary>Starts a member with nothing in it. It takes some milliseconds.</summary>
    /// <param name="options">Null for the defaults.</param>
    /// <exception cref="ArgumentException">An option is outside its limits.</exception>
    public static async Task<OrdoTestMember> StartAsync(OrdoTestOptions? options = null)
    {
        var member = new OrdoTestMember(OrdoTestOptions.GetValidatedOrDefault(options));
        await member.StartHostAsync();
        return member;
    }

    /// <summary>Moves the member's own time, so that keys expire.</summary>
    /// <param name="delta">How far; not backwards.</param>
    /// <exception cref="InvalidOperationException">The test gave a clock: move that one.</exception>
    public void AdvanceTime(TimeSpan delta)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(delta, TimeSpan.Zero);
        var timeProvider =
            _timeProvider as ManualWallClock
            ?? throw new InvalidOperationException(
                $"This member goes by the clock in {nameof(OrdoTestOptions)}.{nameof(OrdoTestOptions.TimeProvider)}: move that one."
            );
        timeProvider.Advance(delta);
    }

    /// <summary>Kills the member and starts it again from its disk, as a crash of its process does.</summary>
    /// <remarks>
    /// Calls under way end as their outcome was; what the member acknowledged is there. Faults stay as they were set.
    /// </remarks>
    public async Task RestartAsync()
    {
        _disk.SimulateProcessKill();
        await _host.DisposeAsync();
        await StartHostAsync();
    }

    /// <summary>Ends the member; what it held is gone. Calls that are held are released first.</summary>
    public async ValueTask DisposeAsync()
    {
        Faults.Reset();
        await Client.DisposeAsync();
        await _host.DisposeAsync();
    }

    internal static MemberHost OpenHost(MemoryDisk disk, TimeProvider timeProvider) =>
        MemberHost.Open(
            new MemberHostOptions
            {
                SelfId = FaultInjectingMember.MemberId,
                Members = [new ConfiguredMember(FaultInjectingMember.MemberId, new DnsEndPoint("localhost", 0), "")],
                DataDirectory = "memory",
                AllowsBootstrap = true,
                SegmentBytes = 9 * 1024 * 1024, // One file of the log holds the largest batch.
            },
            NullLoggerFactory.Instance,
            disk,
            timeProvider
        );

    private async Task StartHostAsync()
    {
        var host = OpenHost(_disk, _timeProvider);
        host.Start();
        await Task.WhenAny(host.StartupFinishedTask, host.StopReasonTask);
        if (host.StopReasonTask.IsCompleted)
        {
            throw new InvalidOperationException($"The member does not start: {await host.StopReasonTask}");
        }

        _host = host;
    }
}

/// <summary>A time that stands still until somebody moves it.</summary>
internal sealed class ManualWallClock(DateTimeOffset start) : TimeProvider
{
    private long _advancedTicks;

    public void Advance(TimeSpan delta) => Interlocked.Add(ref _advancedTicks, delta.Ticks);

    public override DateTimeOffset GetUtcNow() => start.AddTicks(Interlocked.Read(ref _advancedTicks));
}
