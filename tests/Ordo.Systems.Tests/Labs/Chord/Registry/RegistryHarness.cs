using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Core.Registry;
using Ordo.Systems.Labs.Chord.Protocol;
using Ordo.Systems.Labs.Chord.Registry;
using Ordo.Systems.Tests.Labs.Chord.Node;

namespace Ordo.Systems.Tests.Labs.Chord.Registry;

/// <summary>An in-process registry with a connected client and captured output.</summary>
internal sealed class RegistryHarness : IAsyncDisposable
{
    /// <summary>A timeout that only a hung call reaches.</summary>
    public static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Uses long timeouts, so that a busy machine does not cause nodes to be declared dead. Refused connections are
    /// still detected.
    /// </summary>
    public static readonly FailureDetectorOptions LenientFailureDetectorOptions = new()
    {
        StartupGracePeriod = TimeSpan.FromMinutes(10),
        ResponseTimeout = CallTimeout,
    };

    private readonly CapturedOutputLines _outputLines = new();
    private readonly CapturedOutputLines _errorLines = new();

    private RegistryHarness(HostAndPort address) =>
        (Address, Client) = (address, new DocumentProtocolClient(address, CallTimeout));

    public HostAndPort Address { get; }

    public DocumentProtocolClient Client { get; }

    public RegistryServer Server { get; private set; } = null!;

    public RegistryTable CurrentRegistryTable => Server.TableManager.Table;

    /// <summary>The lines on standard output.</summary>
    public string[] OutputLines => [.. _outputLines.Lines];

    /// <summary>The lines on standard error.</summary>
    public string[] ErrorLines => [.. _errorLines.Lines];

    public static Task<RegistryHarness> StartAsync(
        string dataDirectory,
        int bits = 5,
        bool resetIfAllNodesDead = false,
        FailureDetectorOptions? detectorOptions = null
    ) =>
        TestSetup.RetryOnSetupFailureAsync(async () =>
        {
            var registry = new RegistryHarness(FreeAddress.Allocate());
            var options = new RegistryOptions(registry.Address, bits, dataDirectory)
            {
                ResetIfAllNodesDead = resetIfAllNodesDead,
                FailureDetectorOptions = detectorOptions ?? LenientFailureDetectorOptions,
            };
            try
            {
                registry.Server = await RegistryServer.StartAsync(
                    options,
                    registry._outputLines.AddLineOrMarkEnd,
                    registry._errorLines.AddLineOrMarkEnd
                );
                return registry;
            }
            catch (ListenException failure)
            {
                registry.Client.Dispose();
                throw new TestSetupException(failure.Message, failure);
            }
            catch
            {
                registry.Client.Dispose();
                throw;
            }
        });

    /// <summary>Waits until the registry's table of nodes satisfies a condition.</summary>
    public async Task<RegistryTable> WaitForTableConditionAsync(Func<RegistryTable, bool> condition)
    {
        await RingWait.UntilAsync(
            () => condition(Server.TableManager.Table),
            "The registry table did not reach the expected state."
        );
        return Server.TableManager.Table;
    }

    /// <summary>Waits for the first line on standard error that satisfies <paramref name="predicate"/>.</summary>
    public async Task<string?> WaitForErrorLineAsync(Func<string, bool> predicate) =>
        (
            await _errorLines
                .WaitForLineAsync(0, predicate)
                .WaitAsync(CallTimeout, TestContext.Current.CancellationToken)
        )?.Line;

    /// <summary>
    /// Registers a node on port 5001 + <paramref name="index"/>. Nothing needs to listen on that port.
    /// </summary>
    public async Task<int> RegisterNodeAsync(int index) =>
        (
            await Client.RegisterAsync(
                new HostAndPort("127.0.0.1", 5001 + index),
                TestContext.Current.CancellationToken
            )
        ).Id;

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await Server.DisposeAsync();
    }
}
