using System.Globalization;

namespace Ordo.EndToEnd.Tests.Locks;

/// <summary>Runs the CLI against a cluster. All commands use the same lock.</summary>
internal sealed class LockCli(string workingDirectory, string servers, string lockName = "job")
{
    /// <summary>Prints the fencing token, and runs until standard input is closed.</summary>
    public const string HoldScript = "echo $ORDO_FENCING_TOKEN; cat";

    /// <summary>A TTL that cannot pass during a test.</summary>
    public const string LongTtl = "1h";

    /// <summary>The TTL for tests that wait for an expiry. A holder survives a stall of about five seconds.</summary>
    public const string ShortTtl = "8s";

    /// <summary>The exit code if the lock is still taken at the end of the wait.</summary>
    public const int BusyExitCode = 75;

    /// <summary>The exit code of a holder that has lost its lock.</summary>
    public const int LostExitCode = 76;

    public static readonly TimeSpan ShortTtlDuration = TimeSpan.FromSeconds(8);

    private Dictionary<string, string> Variables =>
        new() { ["ORDO_SERVER"] = servers, ["ORDO"] = Repository.OrdoExecutablePath };

    public LockCli(OrdoServeCluster cluster)
        : this(cluster.WorkingDirectory, string.Join(',', cluster.MemberClients.Select(member => member.ApiAddress)))
    { }

    public string LockName => lockName;

    /// <summary>Waits for the next line of output, which must be a token or a process ID.</summary>
    public static async Task<long> ReadNumberAsync(TestChildProcess process) =>
        long.Parse(await process.WaitForNextOutputLineAsync(_ => true), CultureInfo.InvariantCulture);

    public Task<ProcessResult> RunAsync(params string[] arguments) =>
        TestChildProcess.RunAsync(workingDirectory, Repository.OrdoExecutablePath, arguments, Variables);

    /// <summary>Starts a shell script under the lock. The script can run the CLI as <c>$ORDO</c>.</summary>
    public TestChildProcess StartLocked(string script = HoldScript, string ttl = LongTtl, params string[] options) =>
        TestChildProcess.Start(
            workingDirectory,
            Repository.OrdoExecutablePath,
            ["lock", LockName, "--ttl", ttl, .. options, "--", "sh", "-c", script],
            Variables
        );

    /// <summary>Runs a command under the lock. The command prints its fence and exits.</summary>
    public Task<ProcessResult> RunLockedAsync(params string[] options) =>
        RunAsync(["lock", LockName, .. options, "--", "printenv", "ORDO_FENCE"]);

    /// <summary>Runs a command that prints a table. Returns the words of each row, without the header.</summary>
    public async Task<string[][]> ReadTableAsync(params string[] arguments)
    {
        var rows = (await RunAsync(arguments)).AssertSuccess().Skip(1);
        return [.. rows.Select(row => row.Split(' ', StringSplitOptions.RemoveEmptyEntries))];
    }

    /// <summary>Waits until the lock has these states, such as "holding". The CLI must show them.</summary>
    public async Task WaitForStatesAsync(params string[] states)
    {
        await using var client = TestClient.Create(servers.Split(','));
        await Eventually.TrueAsync($"the lock has the states [{string.Join(", ", states)}]", async () =>
        {
            var state = await client
                .GetLock(LockName)
                .GetAsync(cancellationToken: TestContext.Current.CancellationToken);
            var count = state.HolderCount + state.WaiterCount + state.RevokedHolderCount + state.ReservationCount;
            return count == states.Length && state.ReservationCount == states.Count(name => name == "reserved");
        });
        Assert.Equal(states, (await ReadTableAsync("lock", "get", LockName)).Select(row => row[0]));
    }
}
