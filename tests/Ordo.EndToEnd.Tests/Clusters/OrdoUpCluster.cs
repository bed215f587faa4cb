using System.Text.Json;

namespace Ordo.EndToEnd.Tests.Clusters;

/// <summary>A cluster under <c>ordo up --json</c>, with free ports, over a data directory of its own.</summary>
internal sealed class OrdoUpCluster : IAsyncDisposable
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

    /// <summary>The members, by number.</summary>
    public IReadOnlyList<MemberHttpClient> MemberClients { get; }

    /// <summary>The process of <c>ordo up</c> itself.</summary>
    public TestChildProcess OrdoUpProcess { get; private set; }

    /// <summary>The folder in which <c>ordo-data</c> is.</summary>
    public string WorkingDirectory => _folder.Path;

    /// <summary>What tells the client verbs where this cluster is.</summary>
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

    /// <summary>The member of a number.</summary>
    public MemberHttpClient GetMemberClient(int id) => MemberClients[id - 1];

    /// <summary>
    /// Starts <c>ordo up</c> over the same data once more, after it has ended, and waits for all members or for some.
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

    /// <summary>Runs a client verb against this cluster.</summary>
    public Task<ProcessResult> RunOrdoAsync(params IReadOnlyList<string> arguments) =>
        RunOrdoWithInputAsync("", arguments);

    /// <summary>Runs a client verb that must succeed, and gives what it printed.</summary>
    public async Task<IReadOnlyList<string>> RunOrdoAndGetOutputAsync(params IReadOnlyList<string> arguments) =>
        (await RunOrdoAsync(arguments)).AssertSuccess();

    /// <summary>Runs a client verb with some input.</summary>
    public Task<ProcessResult> RunOrdoWithInputAsync(string input, params IReadOnlyList<string> arguments) =>
        TestChildProcess.RunAsync(
            WorkingDirectory,
            Repository.OrdoExecutablePath,
            arguments,
            ClientEnvironmentVariables,
            input
        );

    /// <summary>The number of the leader, as soon as one says so of itself.</summary>
    public Task<int> WaitForLeaderIdAsync() => MemberHttpClient.WaitForLeaderIdAsync(MemberClients);

    /// <summary>The process of a member, as <c>up</c> last told.</summary>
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

    /// <summary>The line with which <c>up</c> says that a member which ended can be started again.</summary>
    public async Task<string> WaitForPrintedRestartCommandAsync(int member)
    {
        string? line = null;
        await Eventually.TrueAsync($"the end of member {member}", () =>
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

    /// <summary>Kills a member's process, as a crash does.</summary>
    public void KillMember(int member) => UnixProcess.Kill(GetMemberProcessId(member));

    /// <summary>Waits until all members are ready.</summary>
    public async Task WaitUntilReadyAsync()
    {
        await OrdoUpProcess.WaitForOutputLineAsync(line => line.Contains("\"ready\"", StringComparison.Ordinal));

        // If a member starts slowly, `up` reports readiness as soon as there is a quorum.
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
        // The members end when `up` ends, and they hold their ports and files until then.
        await OrdoUpProcess.DisposeAsync();
        if (waitForPorts)
        {
            await Eventually.TrueAsync("the end of all members", () => MemberPorts.AreFree(_basePort, _memberCount));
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
