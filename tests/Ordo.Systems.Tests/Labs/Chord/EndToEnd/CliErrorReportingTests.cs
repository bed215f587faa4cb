using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Tests.Labs.Chord.Node;

namespace Ordo.Systems.Tests.Labs.Chord.EndToEnd;

/// <summary>
/// Tests that an invalid or failed command prints one actionable line and returns the correct exit code.
/// </summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class CliErrorReportingTests : IDisposable
{
    private readonly TemporaryFolder _tempFolder = new();

    public void Dispose() => _tempFolder.Dispose();

    [Theory]
    [InlineData("chord", "a command is missing")]
    [InlineData("chord nothing", "there is no 'ordo systems chord nothing'")]
    [InlineData("chord server", "'ordo systems chord server --help'")]
    [InlineData("chord server here", "the address must be HOST:PORT")]
    [InlineData("chord server 127.0.0.1:5000 127.0.0.1:5001 --bits 5", "cannot be used with a registry")]
    [InlineData("chord server 127.0.0.1:5001 --bits 161", "--bits must be 1 to 160, not '161'")]
    [InlineData("chord server 127.0.0.1:5001 --join x", "--join must be HOST:PORT")]
    [InlineData("chord server 127.0.0.1:5001 --replicas 0", "--replicas must be 1 to 16, not '0'")]
    [InlineData("chord up --nodes 0", "--nodes must be 1 to 64, not '0'")]
    [InlineData("chord up --nodes 33", "provides only 32 IDs")]
    [InlineData("chord up --no-registry --bits 8", "cannot be used with --no-registry")]
    [InlineData("chord get", "'ordo systems chord get --help'")]
    [InlineData("chord get a --node nowhere", "--node must be HOST:PORT (with a port from 1 to 65535), not 'nowhere'")]
    [InlineData("chord put a", "'ordo systems chord put --help'")]
    public async Task Invalid_usage_exits_with_code_2(string arguments, string expectedError)
    {
        var (exitCode, output, errors) = await RunCliAsync(arguments.Split(' '));
        Assert.Equal(2, exitCode);
        Assert.Empty(output);
        Assert.Contains(expectedError, Assert.Single(errors), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("get a")]
    [InlineData("put a b")]
    [InlineData("rm a")]
    [InlineData("ring")]
    public async Task Unreachable_node_error_explains_how_to_start_one(string arguments)
    {
        var unusedAddress = FreeAddress.Allocate();
        var (exitCode, output, errors) = await RunCliAsync([
            "chord",
            .. arguments.Split(' '),
            "--node",
            $"{unusedAddress}",
        ]);
        Assert.Equal(1, exitCode);
        Assert.Empty(output);
        Assert.Equal(
            $"ordo: cannot connect to a node at {unusedAddress}. Start a ring with 'ordo systems chord up', or select another node with --node.",
            Assert.Single(errors)
        );
    }

    [Fact]
    public async Task Unreachable_registry_error_explains_how_to_start_one()
    {
        var registry = FreeAddress.Allocate();
        var (exitCode, _, errors) = await RunCliAsync(["chord", "node", $"{registry}", $"{FreeAddress.Allocate()}"]);
        Assert.Equal(1, exitCode);
        Assert.Contains(
            $"Start one with 'ordo systems chord registry {registry} 5'",
            Assert.Single(errors),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Port_in_use_and_ring_mismatch_each_print_one_error()
    {
        await using var node = await SingleNodeRing.StartAsync();
        var portInUse = await RunCliAsync(["chord", "node", node.NodeAddress]);
        Assert.Equal(
            (1, $"ordo: {node.NodeAddress} is taken. Stop the process using it, or choose another port."),
            (portInUse.ExitCode, Assert.Single(portInUse.ErrorLines))
        );
        var bitsMismatch = await RunCliAsync([
            "chord",
            "node",
            $"{FreeAddress.Allocate()}",
            "--join",
            node.NodeAddress,
            "--bits",
            "8",
        ]);
        Assert.Equal(1, bitsMismatch.ExitCode);
        Assert.Contains(
            "Use the same --bits",
            Assert.Single(DelayWarningFilter.RemoveDelayWarnings(bitsMismatch.ErrorLines)),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Put_accepts_the_maximum_text_size_and_rejects_one_more_byte()
    {
        await using var node = await SingleNodeRing.StartAsync();
        var largest = new string('x', ChordOptions.MaxTextBytes);
        var put = await ChordCliRunner.RunToExitAsync(
            _tempFolder.Path,
            largest,
            "put",
            "large",
            "-",
            "--node",
            node.NodeAddress
        );
        Assert.Equal(0, put.ExitCode);
        Assert.Equal([largest], (await RunCliAsync(["chord", "get", "large", "--node", node.NodeAddress])).OutputLines);
        var oversizedPut = await ChordCliRunner.RunToExitAsync(
            _tempFolder.Path,
            largest + "y",
            "put",
            "larger",
            "-",
            "--node",
            node.NodeAddress
        );
        Assert.Equal(1, oversizedPut.ExitCode);
        Assert.Contains(
            "the value has 1048577 bytes or more, but the limit is 1048576",
            Assert.Single(oversizedPut.ErrorLines),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Put_rejects_invalid_UTF8_input()
    {
        await using var process = SystemsProcess.StartShellCommand(
            _tempFolder.Path,
            "printf '\\377' | ./ordo systems chord put key -"
        );
        Assert.Equal(1, await process.WaitForExitAsync());
        Assert.Equal("ordo: standard input is not valid UTF-8.", Assert.Single(process.ErrorLines));
    }

    [Fact]
    public async Task Reports_a_node_address_passed_as_the_registry()
    {
        await using var node = await SingleNodeRing.StartAsync();
        var (exitCode, _, errors) = await RunCliAsync(["chord", "node", node.NodeAddress, $"{FreeAddress.Allocate()}"]);
        Assert.Equal(1, exitCode);
        Assert.StartsWith(
            $"ordo: {node.NodeAddress} is a node, not a registry. ",
            Assert.Single(errors),
            StringComparison.Ordinal
        );
    }

    private Task<ProcessResult> RunCliAsync(string[] arguments) => SystemsProcess.RunAsync(_tempFolder.Path, arguments);
}
