using System.Text.Json.Nodes;

namespace Ordo.FaultInjector;

/// <summary>Advances a sequence with unique reasons, and finally reads its register and the audit log.</summary>
/// <remarks>The register shows the reason of each advance that took effect, independently of the audit log.</remarks>
internal static class AuditWorkload
{
    public const string SequenceName = "audited";
    public const string AdvanceAction = "sequence.advance";

    /// <summary>Nothing trims the records, so a long run must not add them too fast.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    public static async Task RunAsync(WorkloadClient client)
    {
        await using var api = new HttpApi(client.Cluster, client.Cluster.Admin);

        // After a restore, this starts above all numbers that were sent to earlier clusters.
        var number = client.History.All<AdminAttempt>().Count();
        await client.RepeatAsync(async () =>
        {
            await Task.Delay(Pause, client.Set.Aborted);
            var outcome = await AdvanceAsync(client, api, ++number);
            if (Random.Shared.OneIn(4))
            {
                outcome = await AdvanceAsync(client, api, number);
            }

            return outcome == Outcome.Ok;
        });

        // The highest advance has succeeded, so a delayed attempt can no longer change anything between the two reads.
        var start = client.History.Now;
        var records = await ReadRecordsAsync(api, name: null, client.Set.Aborted);
        await using var admin = new DotNetApi(client.Cluster, client.Cluster.Admin);
        var advances = await admin
            .Client.GetSequence(SequenceName)
            .ListEntriesAsync()
            .Select(entry => $"{AdvanceAction} {entry.Reason}")
            .ToListAsync(client.Set.Aborted);
        client.History.Add(new AuditListing(start, [.. NameChanges(records, client.Cluster.Number)], advances));
    }

    /// <summary>Reads all audit records, or those with one name, starting with the newest.</summary>
    public static async Task<List<JsonNode>> ReadRecordsAsync(HttpApi api, string? name, CancellationToken deadline)
    {
        var path = name is null ? "/v1/audit?descending=true" : $"/v1/audit?descending=true&name={name}";
        List<JsonNode> records = [];
        string? after = null;
        do
        {
            await Retry.UntilSuccessAsync("Reading the audit log", ReadPageAsync, deadline);
        } while (after is not null);

        return records;

        async Task ReadPageAsync()
        {
            var page = await api.GetAsync(after is null ? path : $"{path}&after={after}");
            records.AddRange(page["records"]!.AsArray().OfType<JsonNode>());
            after = (string?)page["nextAfter"];
        }
    }

    /// <summary>Returns the <see cref="AdminAttempt.Change"/> of each record.</summary>
    private static IEnumerable<string> NameChanges(List<JsonNode> newestFirst, int clusterNumber)
    {
        foreach (var record in newestFirst)
        {
            var action = (string)record["action"]!;
            yield return action == AdvanceAction
                ? $"{action} {record["details"]!["reason"]}"
                : AdminAttempt.NameChange(action, $"{record["name"]}", clusterNumber);
            if (action == "cluster.restore")
            {
                clusterNumber--;
            }
        }
    }

    private static async Task<Outcome> AdvanceAsync(WorkloadClient client, HttpApi api, int number)
    {
        var body = new { AfterNumber = $"{number}", Reason = $"reason-{number}" };
        var outcome = Outcome.Ok;
        try
        {
            await api.SendAsync(HttpMethod.Post, $"/v1/sequences/{SequenceName}/advance", body);
        }
        catch (Exception error)
            when (RequestErrors.Classify(error) is var (failure, code) && ServiceCheckers.IsExpected(code))
        {
            outcome = failure;
        }

        client.History.Add(new AdminAttempt($"{AdvanceAction} {body.Reason}", outcome, client.History.Now));
        return outcome;
    }
}
