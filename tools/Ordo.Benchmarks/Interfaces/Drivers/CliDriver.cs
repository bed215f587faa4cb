using System.Globalization;
using System.Text.Json;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Interfaces.Drivers;

/// <summary>The CLI. Each call starts one process, and consuming starts two.</summary>
internal sealed class CliDriver(BenchCluster cluster) : TaskDriver(cluster.Inputs)
{
    private readonly int _restoredBasePort = MemberPorts.AllocateBasePort(1);

    /// <summary>More processes would only make a slice longer, because their starts occupy all cores.</summary>
    protected override int MaxCallers => 8;

    protected override Call? FindCall(string feature) =>
        feature switch
        {
            "ids" => call => ParseAsync($"next {call.Name}"),
            "keys" => call => ParseAsync($"next {call.Name} --key {call.Input}"),
            "numbers" => call => ParseAsync($"next {call.Name} --key {call.Input} --date {Fixtures.Date}"),
            "publishing" => call => ParseAsync($"topic publish {call.Name} {call.Input}"),
            "consuming" => ConsumeAsync,
            "locks" => call => ParseAsync($"lock {call.LockName} -- printenv ORDO_FENCING_TOKEN"),
            "tree-reads" => async call => (await cluster.RunCliAsync($"node get {call.Path}"))[0].Length,
            "tree-writes" => call => ParseAsync($"node update {call.Path} {call.Input}"),
            "tree-children" => call => CountLinesAsync($"node list {call.Path}"),
            "tree-descendants" => call => CountLinesAsync($"node list {call.Path} --recursive"),
            "listings" => async call => await CountLinesAsync($"seq list --prefix {call.Name}") - 1,
            "exports" => async call => await CountLinesAsync($"seq register {call.Name} --csv") - 1,
            "reports" => async call =>
                (await GetJsonAsync($"seq report {call.Name} --period {Fixtures.Period}"))
                    .GetProperty("exceptions")
                    .GetArrayLength(),
            "checks" => async call =>
                (await GetJsonAsync($"seq check {call.Name} --used {call.Name}")).GetProperty("entryCount").GetInt64(),
            "backups" => async call => (await GetJsonAsync($"backup {call.Name}")).GetProperty("bytes").GetInt64(),
            "restores" => RestoreAsync,
            _ => null,
        };

    /// <summary>Returns the number that the output ends with.</summary>
    private async Task<long> ParseAsync(string command) =>
        long.Parse((await cluster.RunCliAsync(command))[0].Split('-', ' ')[^1], CultureInfo.InvariantCulture);

    private async Task<long> CountLinesAsync(string command) => (await cluster.RunCliAsync(command)).Count;

    private async Task<JsonElement> GetJsonAsync(string command) =>
        JsonElement.Parse(string.Concat(await cluster.RunCliAsync($"{command} --json")));

    /// <remarks>The CLI acknowledges only what it has written to a file, so a shell redirects its output.</remarks>
    private async Task<long> ConsumeAsync(Request call)
    {
        var file = $"{call.Consumer}.txt";
        await cluster.RunCliAsync($"consumer create {call.Name} {call.Consumer}");
        await cluster.RunCliAsync($"consumer fetch {call.Name} {call.Consumer} --ack", outputFile: file);
        var lines = await File.ReadAllLinesAsync(cluster.GetFile(file));
        return long.Parse(lines[call.Size - 1].Split('\t')[0], CultureInfo.InvariantCulture);
    }

    private async Task<long> RestoreAsync(Request call)
    {
        var directory = $"{call.Name}-{call.Index}";
        var result = await GetJsonAsync(
            $"restore {call.Name} --data {directory} --members 1 --base-port {_restoredBasePort}"
        );
        return result.GetProperty("suspendedSequenceCount").GetInt64();
    }
}
