using System.Net.Sockets;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Broker.ZeroMq;
using Ordo.Systems.Shared.Demos;

namespace Ordo.Systems.Tests.Labs.Broker;

/// <summary>Tests the arguments and error messages of the ZeroMQ commands.</summary>
[Tier(TestTier.Integration)]
public sealed class BrokerCommandTests
{
    [Theory]
    [InlineData(2, "server 5000 5001 5002", "")]
    [InlineData(2, "server 5000 x 5002 5003", "client_outputs must be 1 to 65535, not 'x'")]
    [InlineData(
        2,
        "server 5000 5001 5002 5003 --host nowhere",
        "--host must be an IP address of this machine, not 'nowhere'"
    )]
    [InlineData(2, "primer 5002 0", "worker_outputs must be 1 to 65535, not '0'")]
    [InlineData(2, "client 5000 5001 --host a_b!", "The host must be a name or an IP address of 1 to 255 characters")]
    [Kind(TestKind.RealTime)]
    public async Task Invalid_arguments_print_a_one_line_error(int code, string arguments, string expectedError) =>
        await AssertCommandFailsAsync(code, arguments, expectedError);

    [Fact]
    [Kind(TestKind.RealTime)]
    public async Task Broker_fails_to_listen_on_a_non_local_address()
    {
        ZmqProcessHarness.RequireLibzmq();
        await AssertCommandFailsAsync(
            1,
            "server 31999 5001 5002 5003 --host 192.0.2.1",
            "The broker cannot listen on 192.0.2.1:31999: "
        );
    }

    private static async Task AssertCommandFailsAsync(int code, string arguments, string expectedError)
    {
        var result = await SystemsProcess.RunAsync(Path.GetTempPath(), ["broker", .. arguments.Split(' ')]);
        Assert.Equal(code, result.ExitCode);
        Assert.Empty(result.OutputLines);
        Assert.Contains(expectedError, Assert.Single(result.ErrorLines), StringComparison.Ordinal);
    }

    [Fact]
    [Kind(TestKind.RealTime)]
    public async Task Broker_reports_a_port_in_use()
    {
        await using var harness = new ZmqProcessHarness();
        await harness.StartBrokerAsync();
        var second = harness.StartOrdoProcess("server");
        Assert.Equal(1, await second.WaitForExitAsync());
        Assert.EndsWith(
            "Address already in use. Check --host, or choose another port.",
            Assert.Single(second.ErrorLines),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("::1")]
    [InlineData("[::1]")]
    [Kind(TestKind.RealTime)]
    public async Task Accepts_an_IPv6_address_with_or_without_brackets(string host)
    {
        await using var harness = new ZmqProcessHarness();
        Prerequisite.Require(Socket.OSSupportsIPv6, "IPv6");
        await harness.StartBrokerAsync("--host", "::1");
        var client = harness.StartOrdoProcess("client", "--host", host);
        await ZmqProcessHarness.ResendLineUntilOutputAppearsAsync(client, "hello", "hello");
    }

    [Theory]
    [InlineData(4, 2, 5)]
    [InlineData(3, 9, 0)]
    public void Rejects_a_libzmq_version_below_the_minimum(int major, int minor, int patch)
    {
        var failure = Assert.Throws<MissingLibraryException>(() => LibzmqLoader.CheckVersion(major, minor, patch));
        Assert.Equal(CommandException.FailureExitCode, failure.ExitCode);
        Assert.Equal(
            $"ZeroMQ {major}.{minor}.{patch} is too old. "
                + "Upgrade the package libzmq5, zeromq or libzmq to 4.3.0 or later.",
            failure.Message
        );
    }

    [Theory]
    [InlineData(4, 3, 0)]
    [InlineData(5, 0, 0)]
    public void Accepts_a_supported_libzmq_version(int major, int minor, int patch) =>
        LibzmqLoader.CheckVersion(major, minor, patch);

    [Fact]
    public void Missing_libzmq_error_names_the_package_to_install()
    {
        var failure = Assert.Throws<MissingLibraryException>(() =>
            LibzmqLoader.LoadFirstAvailable(["libnowhere.so.5"])
        );
        Assert.Equal(CommandException.FailureExitCode, failure.ExitCode);
        Assert.Contains(
            "(libnowhere.so.5) is not installed. Run 'sudo apt install libzmq5' (Debian, Ubuntu)",
            failure.Message,
            StringComparison.Ordinal
        );
    }
}
