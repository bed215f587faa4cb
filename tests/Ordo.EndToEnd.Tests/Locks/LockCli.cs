using System.Globalization;

namespace Ordo.EndToEnd.Tests.Locks;

/// <summary>Runs the CLI against a cluster. All commands use the lock <c>job</c>.</summary>
internal sealed class LockCli(string workingDirectory, string servers)
{
    /// <summary>Prints the fencing token, and runs until standard input is closed.</summary>
    public const string HoldScript = "echo $ORDO_FENCING_TOKEN; cat";

    /// <summary>A TTL that cannot pass during a test.</summary>
    public const string LongTtl = "1h";

    /// <summary>The TTL for tests that wait for an expiry. A holder survives a stall of about five seconds.</summary>
    public const string ShortTtl = "8s";

    /// <summary>The exit code of a holder that has lost its lock.</summary>
    public const int LostExitCode = 76;

    public static readonly TimeSpan ShortTtlDuration = TimeSpan.FromSeconds(8);

    private readonly Dictionary<string, string> _environment = new()
    {
        ["ORDO_SERVER"] = servers,
        ["ORDO"] = Repository.OrdoExecutablePath,
    };

    public LockCli(OrdoServeCluster cluster)
        : this(cluster.WorkingDirectory, string.Join(',', cluster.MemberClients.Select(member => member.ApiAddress)))
    { }

    /// <summary>Waits for the next line of output, which must be a token or a process ID.</summary>
    public static async Task<long> ReadNumberAsync(TestChildProcess process) =>
        long.Parse(await process.WaitForNextOutputLineAsync(_ => true), CultureInfo.InvariantCulture);

    public Task<ProcessResult> RunAsync(params string[] arguments) =>
        TestChildProcess.RunAsync(workingDirectory, Repository.OrdoExecutablePath, arguments, _environment);

    /// <summary>Starts a shell script under the lock. The script can run the CLI as <c>$ORDO</c>.</summary>
    public TestChildProcess StartLocked(string script = HoldScript, string ttl = LongTtl, params string[] options) =>
        TestChildProcess.Start(
            workingDirectory,
            Repository.OrdoExecutablePath,
            ["lock", "job", "--ttl", ttl, .. options, "--", "sh", "-c", script],
            _environment
        );

    /// <summary>Runs a command that prints a table. Returns the words of each row, without the header.</summary>
    public async Task<string[][]> ReadTableAsync(params string[] arguments)
    {
        var rows = (await RunAsync(arguments)).AssertSuccess().Skip(1);
        return [.. rows.Select(row => row.Split(' ', StringSplitOptions.RemoveEmptyEntries))];
    }

    /// <summary>Waits until <c>ordo locks job</c> shows exactly these states, such as "holding".</summary>
    public Task WaitForStatesAsync(params string[] states) =>
        Eventually.TrueAsync($"the lock has the states [{string.Join(", ", states)}]", async () =>
        {
            var result = await RunAsync("locks", "job");
            var actual = result.OutputLines.Skip(1).Select(row => row.Split(' ')[0]);
            return result.ExitCode == 0 && actual.SequenceEqual(states);
        });
}
