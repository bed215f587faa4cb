namespace Ordo.EndToEnd.Tests;

/// <summary>A cluster of one member that goes through disasters, with the steps of the runbooks.</summary>
internal sealed class RetiringMember(OrdoServeCluster cluster) : IAsyncDisposable
{
    private int _retiredCount;

    public MemberHttpClient Http => cluster.GetMemberClient(1);

    public string Data => cluster.GetDataDirectory(1);

    public static async Task<RetiringMember> StartAsync() => new(await OrdoServeCluster.StartAsync(members: 1));

    public string GetPath(string name) => Path.Combine(cluster.WorkingDirectory, name);

    /// <summary>Kills the member, and moves its data aside as on Kubernetes. Returns the new path.</summary>
    public async Task<string> RetireAsync()
    {
        await cluster.KillMemberAsync(1);
        var path = GetPath($"retired-{++_retiredCount}");
        Directory.Move(Data, path);
        return path;
    }

    public Task StartMemberAsync()
    {
        cluster.StartMember(1);
        return cluster.WaitUntilReadyAsync(1);
    }

    /// <summary>Starts the member without data, and creates an empty cluster.</summary>
    public async Task InitializeAsync()
    {
        cluster.StartMember(1);
        await cluster.InitializeAsync();
        await cluster.WaitUntilReadyAsync(1);
    }

    /// <summary>Takes a backup into the directory <c>backups</c>, and returns its manifest.</summary>
    public async Task<string> BackUpAsync()
    {
        (await RunAsync("backup backups/")).AssertSuccess();
        var newest = Directory.GetFiles(GetPath("backups"), "*.manifest").Max(StringComparer.Ordinal);
        return $"backups/{Path.GetFileName(newest)}";
    }

    public Task<ProcessResult> RestoreAsync(string arguments) => RunAsync($"restore {arguments} --config ordo.json");

    /// <summary>Runs <c>ordo seq resume --all</c> with rows of used numbers.</summary>
    public Task<ProcessResult> ResumeAsync(IEnumerable<string> rows, string options = "")
    {
        File.WriteAllLines(GetPath("used.csv"), rows);
        return RunAsync($"seq resume --used used.csv --all --yes {options}");
    }

    public Task<ProcessResult> RunAsync(string command) =>
        TestChildProcess.RunAsync(
            cluster.WorkingDirectory,
            Repository.OrdoExecutablePath,
            command.Split(' ', StringSplitOptions.RemoveEmptyEntries),
            new Dictionary<string, string> { ["ORDO_SERVER"] = Http.ApiAddress }
        );

    public ValueTask DisposeAsync() => cluster.DisposeAsync();
}
