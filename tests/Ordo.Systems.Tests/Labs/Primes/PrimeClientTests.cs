using System.Globalization;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Primes;

namespace Ordo.Systems.Tests.Labs.Primes;

/// <summary>Tests the client against Python servers, Ordo's server and an unreachable address.</summary>
[Kind(TestKind.RealTime)]
public sealed class PrimeClientTests
{
    private static readonly string[] ExpectedOutputForDefaultNumbers =
    [
        "15492781 is prime",
        "15492787 is prime",
        "15492803 is prime",
        "15492811 is prime",
        "15492810 is not prime",
        "15492833 is prime",
        "15492859 is prime",
        "15502547 is prime",
        "15520301 is prime",
        "15527509 is prime",
        "15522343 is not prime",
        "1550784 is not prime",
    ];

    [Theory]
    [InlineData("plain")]
    [InlineData("bytewise")]
    [Tier(TestTier.Integration)]
    public async Task Default_numbers_print_the_expected_results(string serverMode)
    {
        var (isComplete, lines, port) = await RunAgainstPythonServerAsync(serverMode);
        Assert.True(isComplete);
        Assert.Equal([$"Connected to ('127.0.0.1', {port})", .. ExpectedOutputForDefaultNumbers, "Completed"], lines);
    }

    [Theory]
    [InlineData("closes", 2)]
    [InlineData("resets", 2)]
    [Tier(TestTier.Integration)]
    public async Task Reports_a_server_that_fails_midway_as_unavailable(string serverMode, int responseCount)
    {
        var (isComplete, lines, port) = await RunAgainstPythonServerAsync(serverMode);
        Assert.False(isComplete);
        Assert.Equal(
            [
                $"Connected to ('127.0.0.1', {port})",
                .. ExpectedOutputForDefaultNumbers.Take(responseCount),
                "Server is unavaliable",
            ],
            lines
        );
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Refuses_a_server_that_speaks_another_protocol()
    {
        Python.RequirePackages();
        var failure = await Assert.ThrowsAsync<CommandException>(() => RunAgainstPythonServerAsync("unexpected"));
        Assert.StartsWith("Unexpected response 'it is a number'", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Unreachable_server_prints_one_line_and_exits_with_code_1()
    {
        var (code, output, errors) = await SystemsProcess.RunAsync(
            Path.GetTempPath(),
            "primes",
            "client",
            $"{FreeAddress.Allocate()}"
        );
        Assert.Equal(1, code);
        Assert.Equal(["Server is unavaliable"], output);
        Assert.Empty(errors);
    }

    [Fact]
    public async Task Client_prints_correct_results_from_the_Ordo_server()
    {
        await using var server = new PrimeServerFixture();
        using var output = new StringWriter(CultureInfo.InvariantCulture);
        Assert.True(
            await PrimeClient.RunAsync(
                new HostAndPort("localhost", server.Address.Port),
                [2, -7, long.MaxValue],
                output,
                Eventually.DefaultTimeout,
                TestContext.Current.CancellationToken
            )
        );
        Assert.Equal(
            $"Connected to ('localhost', {server.Address.Port})\n2 is prime\n-7 is not prime\n{long.MaxValue} is not prime\nCompleted\n",
            output.ToString()
        );
    }

    private static async Task<(bool IsComplete, string[] Lines, int Port)> RunAgainstPythonServerAsync(
        string serverMode
    )
    {
        await using var server = Python.StartScript("Labs/Primes/tcp_peer.py", [], "serve", serverMode);
        var port = int.Parse(await server.WaitForOutputLineAsync(_ => true), CultureInfo.InvariantCulture);
        await using var output = new StringWriter(CultureInfo.InvariantCulture);
        var isComplete = await PrimeClient.RunAsync(
            new HostAndPort("127.0.0.1", port),
            PrimeClient.DefaultNumbers,
            output,
            Eventually.DefaultTimeout,
            TestContext.Current.CancellationToken
        );
        return (isComplete, output.ToString().TrimEnd().Split('\n'), port);
    }
}
