using System.Text.Json;

namespace Ordo.TestKit;

/// <summary>A cluster that <c>ordo up --json</c> runs on free ports and in a temporary directory.</summary>
public sealed class OrdoUpCluster : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly string[] _extraOrdoUpArguments;
    private readonly int _basePort;
    private readonly int _memberCount;

    private OrdoUpCluster(int members, string[] options)
    {
        _memberCount = members;
        _basePort = MemberPorts.AllocateBasePort(members);
        _extraOrdoUpArguments = options;
        MemberClients =
        [
            .. Enumerable
                .Range(1, members)
                .Select(id => new MemberHttpClient(id, $"127.0.0.1:{_basePort + (10 * id)}")),
        ];
        OrdoUpProcess = StartOrdoUpProcess();
    }

    /// <summary>One client per member, ordered by member ID.</summary>
    public IReadOnlyList<MemberHttpClient> MemberClients { get; }

    /// <summary>The process of <c>ordo up</c> itself.</summary>
    public TestChildProcess OrdoUpProcess { get; private set; }

    /// <summary>The directory that contains <c>ordo-data</c>.</summary>
    public string WorkingDirectory => _folder.Path;

    /// <summary>The environment variables that point CLI commands to this cluster.</summary>
    public IReadOnlyDictionary<string, string> ClientEnvironmentVariables =>
        new Dictionary<string, string>
        {
            ["ORDO_SERVER"] = string.Join(',', MemberClients.Select(member => member.ApiAddress)),
        };

    /// <summary>Starts a new cluster and waits until all its members are ready.</summary>
    public static Task<OrdoUpCluster> StartAsync(int members = 3, params string[] options) =>
        TestSetup.RetryOnSetupFailureAsync(async () =>
        {
            var cluster = new OrdoUpCluster(members, options);
            try
            {
                await cluster.WaitUntilReadyAsync();
                return cluster;
            }
            catch
            {
                await cluster.KillAndDeleteDataAsync(waitForPorts: !cluster.OrdoUpProcess.ExitCodeTask.IsCompleted);
                cluster.OrdoUpProcess.ThrowIfReportedPortInUse();
                throw;
            }
        });

    public MemberHttpClient GetMemberClient(int id) => MemberClients[id - 1];

    /// <summary>
    /// Restarts <c>ordo up</c> with the same data. Waits for the given members, or for all if none are given.
    /// </summary>
    public async Task RestartAsync(params IReadOnlyList<int> membersToAwait)
    {
        await OrdoUpProcess.DisposeAsync();
        OrdoUpProcess = StartOrdoUpProcess();
        if (membersToAwait.Count == 0)
        {
            await WaitUntilReadyAsync();
        }

        foreach (var member in membersToAwait)
        {
            await Eventually.TrueAsync($"member {member} is ready", GetMemberClient(member).IsReadyAsync);
        }
    }

    /// <summary>Runs a CLI command against this cluster.</summary>
    public Task<ProcessResult> RunOrdoAsync(params IReadOnlyList<string> arguments) =>
        RunOrdoWithInputAsync("", arguments);

    /// <summary>Runs a CLI command, asserts that it succeeds, and returns its output.</summary>
    public async Task<IReadOnlyList<string>> RunOrdoAndGetOutputAsync(params IReadOnlyList<string> arguments) =>
        (await RunOrdoAsync(arguments)).AssertSuccess();

    /// <summary>Runs a CLI command with the given standard input.</summary>
    public Task<ProcessResult> RunOrdoWithInputAsync(string input, params IReadOnlyList<string> arguments) =>
        TestChildProcess.RunAsync(
            WorkingDirectory,
            Repository.OrdoExecutablePath,
            arguments,
            ClientEnvironmentVariables,
            input
        );

    /// <summary>Starts a CLI command against this cluster, and does not wait for it to exit.</summary>
    public TestChildProcess StartOrdo(params IReadOnlyList<string> arguments) =>
        TestChildProcess.Start(WorkingDirectory, Repository.OrdoExecutablePath, arguments, ClientEnvironmentVariables);

    /// <summary>Waits until a member reports that it is the leader, and returns its ID.</summary>
    public Task<int> WaitForLeaderIdAsync() => MemberHttpClient.WaitForLeaderIdAsync(MemberClients);

    /// <summary>Returns the process ID that <c>up</c> most recently reported for a member.</summary>
    public int GetMemberProcessId(int member)
    {
        var processId = 0;
        foreach (var upEvent in ReadJsonOutputEvents())
        {
            processId = upEvent.GetProperty("event").GetString() switch
            {
                "started" => upEvent.GetProperty("members")[member - 1].GetProperty("process").GetInt32(),
                "restarted" when upEvent.GetProperty("member").GetInt32() == member => upEvent
                    .GetProperty("process")
                    .GetInt32(),
                _ => processId,
            };
        }

        return processId;
    }

    /// <summary>Waits until <c>up</c> reports that a member has exited, and returns the restart command.</summary>
    public async Task<string> WaitForPrintedRestartCommandAsync(int member)
    {
        string? line = null;
        await Eventually.TrueAsync($"member {member} has exited", () =>
        {
            var exitEvent = ReadJsonOutputEvents()
                .LastOrDefault(upEvent =>
                    upEvent.GetProperty("event").GetString() == "ended"
                    && upEvent.GetProperty("member").GetInt32() == member
                );
            line = exitEvent.ValueKind == JsonValueKind.Undefined ? null : exitEvent.GetProperty("restart").GetString();
            return line is not null;
        });
        return line!;
    }

    /// <summary>Kills a member's process to simulate a crash.</summary>
    public void KillMember(int member) => UnixProcess.Kill(GetMemberProcessId(member));

    /// <summary>Waits until all members are ready.</summary>
    public async Task WaitUntilReadyAsync()
    {
        await OrdoUpProcess.WaitForOutputLineAsync(line => line.Contains("\"ready\"", StringComparison.Ordinal));

        // If a member starts slowly, `up` reports readiness as soon as there is a quorum. Therefore, also wait for each
        // member individually.
        foreach (var member in MemberClients)
        {
            await Eventually.TrueAsync($"member {member.MemberId} is ready", member.IsReadyAsync);
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => KillAndDeleteDataAsync(waitForPorts: true);

    /// <param name="waitForPorts">
    /// False if <c>up</c> failed to start, because another program may hold one of the ports.
    /// </param>
    private async ValueTask KillAndDeleteDataAsync(bool waitForPorts)
    {
        // Member processes would shut down gracefully after `up` has ended, which takes longer than killing them.
        await OrdoUpProcess.KillWithDescendantsAsync();
        await OrdoUpProcess.DisposeAsync();
        if (waitForPorts)
        {
            await Eventually.TrueAsync("all members have exited", () => MemberPorts.AreFree(_basePort, _memberCount));
        }

        foreach (var member in MemberClients)
        {
            member.Dispose();
        }

        _folder.Dispose();
    }

    private TestChildProcess StartOrdoUpProcess() =>
        TestChildProcess.StartOrdo(
            _folder.Path,
            ["up", "--json", "--members", $"{_memberCount}", "--base-port", $"{_basePort}", .. _extraOrdoUpArguments]
        );

    private IEnumerable<JsonElement> ReadJsonOutputEvents() =>
        OrdoUpProcess.OutputLines.Select(line => JsonDocument.Parse(line).RootElement);
}
