using System.Text.Json;
using System.Text.Json.Nodes;

namespace Ordo.EndToEnd.Tests.Clusters;

/// <summary>
/// A cluster whose members are started one by one with <c>ordo serve --bootstrap</c>, under an own <c>ordo.json</c>.
/// </summary>
internal sealed class OrdoServeCluster : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly Dictionary<int, TestChildProcess> _processesByMemberId = [];
    private readonly Dictionary<int, string> _executablePathsByMember = [];
    private readonly List<TmpfsDisk> _tmpfsDisks = [];

    private OrdoServeCluster(int members, IReadOnlyDictionary<string, int>? storage)
    {
        var basePort = MemberPorts.AllocateBasePort(members);
        MemberClients =
        [
            .. Enumerable.Range(1, members).Select(id => new MemberHttpClient(id, $"127.0.0.1:{basePort + (10 * id)}")),
        ];
        var entries = MemberClients.Select(member => new
        {
            id = member.MemberId,
            address = "127.0.0.1",
            apiPort = member.ApiPort,
            peerPort = member.PeerPort,
            data = $"member-{member.MemberId}",
        });
        var file = new Dictionary<string, object>
        {
            ["cluster"] = new { members = entries, discoveryMs = 0 },

            // A member fails its requests when a flush takes twice this long, so allow for a busy machine.
            ["election"] = new { timeoutMaxMs = 1000 },
        };
        if (storage is not null)
        {
            file["storage"] = storage;
        }

        File.WriteAllText(ConfigPath, JsonSerializer.Serialize(file));
    }

    /// <summary>The members, by number.</summary>
    public IReadOnlyList<MemberHttpClient> MemberClients { get; }

    /// <summary>The folder that holds <c>ordo.json</c> and the data.</summary>
    public string WorkingDirectory => _folder.Path;

    private string ConfigPath => Path.Combine(_folder.Path, "ordo.json");

    /// <summary>
    /// Starts all members of a new cluster, with that section of the configuration, and waits until they are ready.
    /// What is to be done to its folders before is done by <paramref name="prepare"/>; only the first ones are started
    /// when there is a number of them.
    /// </summary>
    public static Task<OrdoServeCluster> StartAsync(
        int members,
        IReadOnlyDictionary<string, int>? storage = null,
        Action<OrdoServeCluster>? prepare = null,
        int? membersToStart = null
    ) =>
        TestSetup.RetryOnSetupFailureAsync(async () =>
        {
            var cluster = new OrdoServeCluster(members, storage);
            try
            {
                prepare?.Invoke(cluster);
                var initialMembers = cluster
                    .MemberClients.Take(membersToStart ?? members)
                    .Select(member => member.MemberId)
                    .ToList();
                initialMembers.ForEach(member => cluster.StartMember(member));
                await (initialMembers.Count > 0 ? cluster.WaitUntilReadyAsync(initialMembers) : Task.CompletedTask);
                return cluster;
            }
            catch
            {
                await cluster.DisposeAsync();
                foreach (var process in cluster._processesByMemberId.Values)
                {
                    process.ThrowIfReportedPortInUse();
                }

                throw;
            }
        });

    /// <summary>
    /// Whether a log line is a warning, other than the one about a peer that is slow to start on a busy machine.
    /// </summary>
    public static bool IsUnexpectedWarningLogLine(string line) =>
        line.Contains(" warn: ", StringComparison.Ordinal)
        && !line.Contains(" has been unreachable for ", StringComparison.Ordinal);

    /// <summary>Sets a section of <c>ordo.json</c>. A member reads the file when it starts.</summary>
    public void SetConfigSection(string section, JsonObject settings)
    {
        var file = JsonNode.Parse(File.ReadAllText(ConfigPath))!;
        file[section] = settings;
        File.WriteAllText(ConfigPath, file.ToJsonString());
    }

    /// <summary>The member of a number.</summary>
    public MemberHttpClient GetMemberClient(int id) => MemberClients[id - 1];

    /// <summary>Where a member's data is.</summary>
    public string GetDataDirectory(int member) => Path.Combine(_folder.Path, $"member-{member}");

    /// <summary>Gives a member that was never started a disk of its own, of a few MiB.</summary>
    public TmpfsDisk MountSmallDisk(int member, int mebibytes)
    {
        var disk = TmpfsDisk.MountAt(GetDataDirectory(member), mebibytes);
        _tmpfsDisks.Add(disk);
        return disk;
    }

    /// <summary>The process of a member.</summary>
    public TestChildProcess GetMemberProcess(int member) => _processesByMemberId[member];

    /// <summary>What a member's process printed so far on standard error.</summary>
    public IReadOnlyList<string> GetMemberStderrLines(int member) => _processesByMemberId[member].ErrorLines;

    /// <summary>Has a member run another <c>ordo</c> from its next start on.</summary>
    public void SetMemberExecutable(string executable, int member) => _executablePathsByMember[member] = executable;

    /// <summary>Starts a member that does not run.</summary>
    public TestChildProcess StartMember(int id, bool bootstrap = true) =>
        _processesByMemberId[id] = TestChildProcess.Start(
            _folder.Path,
            _executablePathsByMember.GetValueOrDefault(id, Repository.OrdoExecutablePath),
            [
                "serve",
                "--config",
                bootstrap ? ConfigPath : Path.Combine(WorkingDirectory, "ordo-all.json"),
                "--member",
                $"{id}",
                .. bootstrap ? ["--bootstrap"] : Array.Empty<string>(),
            ]
        );

    /// <summary>Kills a member's process, as a crash does.</summary>
    public Task KillMemberAsync(int member) => _processesByMemberId[member].DisposeAsync().AsTask();

    /// <summary>Waits until all members, or some of them, are ready.</summary>
    public async Task WaitUntilReadyAsync(params IReadOnlyList<int> members)
    {
        foreach (var member in MemberClients.Where(member => members.Count == 0 || members.Contains(member.MemberId)))
        {
            var process = _processesByMemberId[member.MemberId];
            await Eventually.TrueAsync($"member {member.MemberId} is ready", async () =>
                process.ExitCodeTask.IsCompleted || await member.IsReadyAsync()
            );
            Assert.False(
                process.ExitCodeTask.IsCompleted,
                $"Member {member.MemberId} ended: {string.Join(" | ", process.ErrorLines)}"
            );
        }
    }

    /// <summary>Waits until the leader says that a member votes.</summary>
    public Task WaitUntilVoterAsync(int id) => Eventually.TrueAsync($"member {id} votes", async () =>
        {
            var leader = GetMemberClient(await WaitForLeaderIdAsync());
            var members = (await leader.SendAsync(HttpMethod.Get, "v1/cluster"))
                .BodyJson.GetProperty("members")
                .EnumerateArray();
            return members.Any(member =>
                member.GetProperty("id").GetInt32() == id && member.GetProperty("voter").GetBoolean()
            );
        });

    /// <summary>The number of the leader, as soon as one says so of itself.</summary>
    public Task<int> WaitForLeaderIdAsync() => MemberHttpClient.WaitForLeaderIdAsync(MemberClients);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var process in _processesByMemberId.Values)
        {
            await process.DisposeAsync();
        }

        foreach (var member in MemberClients)
        {
            member.Dispose();
        }

        _tmpfsDisks.ForEach(disk => disk.Dispose());
        _folder.Dispose();
    }
}
