using System.CommandLine;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Commands;
using Ordo.Systems.Labs.Chord.Protocol;
using Ordo.Systems.Tests.Labs.Chord.Node;
using Ordo.Systems.Tests.Labs.Chord.Registry;

namespace Ordo.Systems.Tests.Labs.Chord.Commands;

/// <summary>Tests the registry and client commands through their command lines.</summary>
public sealed class RegistryCommandTests : IDisposable
{
    private readonly TemporaryFolder _tempFolder = new();

    public void Dispose() => _tempFolder.Dispose();

    [Theory]
    [InlineData("5000 5")]
    [InlineData("127.0.0.1:5000 1")]
    [InlineData("localhost:5000 31 --data here")]
    [InlineData("[::1]:5000 5")]
    public void Accepts_an_address_or_a_port(string arguments) =>
        Assert.Empty(RegistryCommand.Create().Parse(arguments).Errors);

    [Theory]
    [InlineData("x 5", "the address must be HOST:PORT or a port (with a port from 1 to 65535), not 'x'")]
    [InlineData(
        "127.0.0.1:0 5",
        "the address must be HOST:PORT or a port (with a port from 1 to 65535), not '127.0.0.1:0'"
    )]
    [InlineData("65536 5", "the address must be HOST:PORT or a port (with a port from 1 to 65535), not '65536'")]
    [InlineData("5000 0", "M must be 1 to 31, not '0'")]
    [InlineData("5000 32", "M must be 1 to 31, not '32'")]
    [InlineData("5000 five", "M must be 1 to 31, not 'five'")]
    public void Invalid_argument_produces_one_error(string arguments, string expectedError) =>
        Assert.Equal(expectedError, Assert.Single(RegistryCommand.Create().Parse(arguments).Errors).Message);

    [Theory]
    [InlineData("", 0)]
    [InlineData("127.0.0.1:5000", 0)]
    [InlineData("5000", 1)]
    [InlineData("127.0.0.1:5000 more", 1)]
    public void Client_accepts_one_optional_address(string arguments, int errorCount) =>
        Assert.Equal(errorCount, ClientCommand.Create().Parse(arguments).Errors.Count);

    [Fact]
    [Kind(TestKind.RealTime)]
    public async Task Registry_runs_until_canceled_and_prints_a_shutdown_message()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var output = new StringWriter();
        var address = FreeAddress.Allocate();
        var runTask = RegistryCommand
            .Create()
            .Parse([address.ToString(), "5", "--data", _tempFolder["data"]])
            .InvokeAsync(CreateInvocationConfiguration(output), stop.Token);
        using var client = new DocumentProtocolClient(address, RegistryHarness.CallTimeout);
        await RingWait.UntilPeerIsReachableAsync(client);
        await client.RegisterAsync(new HostAndPort("127.0.0.1", 5001), stop.Token);
        await stop.CancelAsync();
        Assert.Equal(0, await runTask);
        Assert.Equal("assigned node_id=24, successor_id=24, predecessor_id=24\nShutting down\n", output.ToString());
    }

    [Fact]
    [Kind(TestKind.RealTime)]
    public async Task Blocked_output_does_not_block_or_stop_the_registry()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        using var blockedOutput = new BlockingWriter();
        var address = FreeAddress.Allocate();
        var runTask = RegistryCommand
            .Create()
            .Parse([address.ToString(), "5", "--data", _tempFolder["data"]])
            .InvokeAsync(CreateInvocationConfiguration(blockedOutput), stop.Token);
        using var client = new DocumentProtocolClient(address, RegistryHarness.CallTimeout);
        await RingWait.UntilPeerIsReachableAsync(client);
        Assert.Equal(24, (await client.RegisterAsync(new HostAndPort("127.0.0.1", 5001), stop.Token)).Id);
        Assert.Equal(26, (await client.RegisterAsync(new HostAndPort("127.0.0.1", 5001), stop.Token)).Id);
        await stop.CancelAsync();
        Assert.Equal(0, await runTask);
    }

    [Fact]
    public async Task Registry_fails_to_start_on_a_port_in_use()
    {
        await using var registry = await RegistryHarness.StartAsync(_tempFolder["data"]);
        var failure = await Assert.ThrowsAnyAsync<CommandException>(() =>
            RegistryCommand
                .Create()
                .Parse([registry.Address.ToString(), "5", "--data", _tempFolder["other"]])
                .InvokeAsync(CreateInvocationConfiguration(new StringWriter()), TestContext.Current.CancellationToken)
        );
        Assert.Equal(
            (1, $"{registry.Address} is taken. Stop the process using it, or choose another port."),
            (failure.ExitCode, failure.Message)
        );
    }

    private static InvocationConfiguration CreateInvocationConfiguration(TextWriter output) =>
        new()
        {
            Output = output,
            EnableDefaultExceptionHandler = false,
            ProcessTerminationTimeout = null,
        };

    /// <summary>Simulates a full pipe by blocking writes until the test ends.</summary>
    private sealed class BlockingWriter : StringWriter
    {
        private readonly ManualResetEventSlim _disposedSignal = new();

        public override void WriteLine(string? value) => _disposedSignal.Wait(CancellationToken.None);

        protected override void Dispose(bool disposing)
        {
            _disposedSignal.Set();
            base.Dispose(disposing);
        }
    }
}
