using Microsoft.Extensions.Logging.Abstractions;
using Ordo.Client;
using Ordo.Client.Declarations;
using Ordo.Server.Embedded;
using Ordo.Server.Options;
using Ordo.Server.Runtime;
using Ordo.Storage;

namespace Ordo.Testing;

/// <summary>A cluster of one member that runs in the memory of a test, without files or sockets.</summary>
/// <remarks>
/// The member runs the same code as a server, on an in-memory disk. <see cref="Client"/> is the production
/// <see cref="OrdoClient"/>.
/// </remarks>
/// <example>
/// <code>
/// await using var ordo = await OrdoTestMember.StartAsync();
/// var shop = new Shop(ordo.Client);
/// Assert.Equal(1, await shop.PlaceOrderAsync("order-1"));
/// </code>
/// </example>
public sealed class OrdoTestMember : IAsyncDisposable
{
    internal const int MemberId = 1;

    private readonly MemoryDisk _disk = new();
    private readonly InProcessTransport _transport = new();
    private readonly OrdoTestOptions _options;
    private readonly TestMemberClock _clock;
    private readonly OrdoClient _client;
    private volatile MemberHost _host = null!;
    private long _advancedTicks;

    private OrdoTestMember(OrdoTestOptions options, DeclarationService? declarations = null)
    {
        _options = options;
        _clock = new TestMemberClock(() => options.GetUtcNow().AddTicks(Interlocked.Read(ref _advancedTicks)));
        _client = new OrdoClient(
            InProcessTransport.CreateClientSettings(options.Timeout, ClientClock.Default),
            _transport
        )
        {
            Declarations = declarations,
        };
    }

    /// <summary>Gets the client to pass to the code under test.</summary>
    public IOrdoClient Client => _client;

    /// <inheritdoc cref="OrdoTestAvailability.IsAvailable"/>
    public bool IsAvailable
    {
        get => !_transport.IsSwitchedOff;
        set => _transport.IsSwitchedOff = !value;
    }

    /// <summary>Starts an empty member, which takes a few milliseconds.</summary>
    /// <param name="options">The options, or null for the defaults.</param>
    /// <returns>The running member.</returns>
    /// <exception cref="ArgumentException">An option is outside its limits.</exception>
    public static async Task<OrdoTestMember> StartAsync(OrdoTestOptions? options = null)
    {
        var member = new OrdoTestMember(OrdoTestOptions.GetValidatedOrDefault(options));
        await member.StartHostAsync();
        return member;
    }

    /// <summary>Advances the member's clock, so that idempotency keys and messages expire.</summary>
    /// <remarks>The timeouts of calls and the TTLs of leases use real time and are not affected.</remarks>
    /// <param name="delta">The amount of time, which must not be negative.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="delta"/> is negative.</exception>
    /// <exception cref="InvalidOperationException">
    /// The member uses <see cref="OrdoTestOptions.TimeProvider"/>. Advance that clock instead.
    /// </exception>
    public void AdvanceTime(TimeSpan delta)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(delta, TimeSpan.Zero);
        if (_options.TimeProvider is not null)
        {
            throw new InvalidOperationException(
                "AdvanceTime cannot be used, because this member uses the clock that you set in "
                    + $"{nameof(OrdoTestOptions)}.{nameof(OrdoTestOptions.TimeProvider)}. Advance that clock "
                    + "instead."
            );
        }

        Interlocked.Add(ref _advancedTicks, delta.Ticks);
    }

    /// <summary>Simulates a crash of the member's process, and restarts the member from its disk.</summary>
    /// <remarks>
    /// Everything that the member has acknowledged is preserved. The client reconnects and repeats its pending calls,
    /// and each takes effect once.
    /// </remarks>
    /// <returns>A task that completes when the member accepts requests again.</returns>
    public async Task RestartAsync()
    {
        _transport.Detach();
        _disk.SimulateProcessKill();
        await _host.DisposeAsync();
        await StartHostAsync();
    }

    /// <summary>Disposes of the client, and stops the member. All its data is discarded.</summary>
    /// <returns>A task that completes when the member has stopped.</returns>
    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _host.DisposeAsync();
    }

    /// <summary>Blocks until the member has started, because a service is resolved synchronously.</summary>
    internal static OrdoTestMember Start(OrdoTestOptions options, DeclarationService? declarations)
    {
        var member = new OrdoTestMember(options, declarations);
        Task.Run(member.StartHostAsync).GetAwaiter().GetResult();
        return member;
    }

    internal static MemberHost OpenHost(MemoryDisk disk, TestMemberClock clock)
    {
        DataDirectories.InitializeSingleMemberIfEmpty(disk, MemberId);
        return MemberHost.Open(
            new OrdoMemberOptions
            {
                MemberId = MemberId,
                Members = [new ClusterFileMember(MemberId, "localhost", ApiPort: 0, PeerPort: 0, "memory")],
                DataDirectory = "memory",
                Clock = clock,
                UsesWallClockForClusterTime = true,
                SegmentBytes = 9 * 1024 * 1024, // Just enough for the largest log record.
            },
            NullLoggerFactory.Instance,
            disk
        );
    }

    private async Task StartHostAsync()
    {
        var host = OpenHost(_disk, _clock);
        host.Start();
        await Task.WhenAny(host.StartupFinishedTask, host.StopReasonTask);
        if (host.StopReasonTask.IsCompleted)
        {
            throw new InvalidOperationException($"The member failed to start: {await host.StopReasonTask}");
        }

        _host = host;
        _transport.Attach(host, _options.Timeout);
    }
}
