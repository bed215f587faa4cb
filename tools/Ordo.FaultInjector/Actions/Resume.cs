namespace Ordo.FaultInjector;

/// <summary>Runs <c>ordo seq resume</c>. The clients' history serves as the operator's database.</summary>
internal sealed class Resume(ActionContext context)
{
    /// <summary>With this many periods, the CLI needs several commands to resume the invoices.</summary>
    private const int EarlierInvoiceDays = 2_500;

    private static readonly DateOnly FirstInvoiceDate = new(2010, 1, 1);
    private static readonly string UsedPath = Path.Combine(Sandbox.ScratchDirectory, "used.csv");

    /// <summary>Resumes the plain IDs and the audited sequence, and leaves the invoices suspended.</summary>
    public Task OnlyIdsAsync() => RunUntilSuccessAsync(ExportIds());

    /// <summary>Resumes everything. A power loss interrupts the first attempt, unless that finishes sooner.</summary>
    public async Task AllAsync()
    {
        string[] rows = [.. ExportIds(), .. ExportInvoices()];
        var recordCount = await CountInvoiceRecordsAsync();
        var start = context.Now;
        await using (var process = Start(rows, "--all"))
        {
            await Eventually.TrueAsync("the resume has begun", async () =>
                process.HasExited || await CountInvoiceRecordsAsync() > recordCount
            );
            process.Send(Signal.Kill);
            await ProcessFaults.LosePowerAsync(context);
            if (await process.ExitCodeTask != 0)
            {
                context.Record("interrupted resume", $"{rows.Length} rows", start);
            }
        }

        await context.Run.Probe.WaitUntilHealthyAsync(context.Deadline);
        await TryIssueNumbersAsync();
        await RunUntilSuccessAsync(rows, "--all");
    }

    /// <summary>
    /// Claims that a file without invoices is complete. If they were suspended in the backup, they must stay so.
    /// </summary>
    public async Task TryAllWithoutInvoicesAsync()
    {
        await using var process = Start(ExportIds(), "--all");
        await process.ExitCodeTask.WaitAsync(context.Deadline);
        await TryIssueNumbersAsync();
    }

    /// <summary>
    /// Requests a number from each counter that is in use. If a sequence has resumed too early or too low, the history
    /// then contains a duplicate.
    /// </summary>
    public async Task TryIssueNumbersAsync()
    {
        var workloads = context.Run.Workloads!;
        var client = new WorkloadClient("operator", workloads);
        await using var api = new DotNetApi(context.Cluster, context.Cluster.Application);
        foreach (var counter in workloads.RecentInvoices.Append(workloads.Ids))
        {
            await client.WriteAsync(api, new Write(counter, HasKey: true));
        }
    }

    /// <summary>Each batch of a resume that changes the invoices adds an audit record.</summary>
    private async Task<int> CountInvoiceRecordsAsync()
    {
        var api = context.Run.Probe.Api;
        return (await AuditWorkload.ReadRecordsAsync(api, Counter.Invoices.SequenceName, context.Deadline)).Count;
    }

    /// <remarks>The audited sequence issues no numbers, and is past its first one in every backup.</remarks>
    private IEnumerable<string> ExportIds() =>
        GetAttemptsWithValues()
            .Where(attempt => attempt.Counter == context.Run.Workloads!.Ids.Name)
            .Select(attempt => $"{attempt.Counter},{attempt.Reply.Value}")
            .Append($"{AuditWorkload.SequenceName},1");

    private IEnumerable<string> ExportInvoices()
    {
        var earlier =
            from day in Enumerable.Range(0, EarlierInvoiceDays)
            select $"{new Counter.Invoices(FirstInvoiceDate.AddDays(day)).Name}-1";
        var issued =
            from attempt in GetAttemptsWithValues()
            where attempt.Counter.StartsWith(Counter.Invoices.Prefix, StringComparison.Ordinal)
            select $"{attempt.Counter}-{attempt.Reply.Value}";
        return earlier.Concat(issued).Select(number => $"{Counter.Invoices.SequenceName},{number}");
    }

    private IEnumerable<Attempt> GetAttemptsWithValues() =>
        context.Run.History.All<Attempt>().Where(attempt => attempt is { Outcome: Outcome.Ok, Reply.Value: > 0 });

    private Task RunUntilSuccessAsync(IEnumerable<string> rows, params string[] options) =>
        Retry.UntilSuccessAsync(
            "The resume",
            async () =>
            {
                await using var process = Start(rows, options);
                (await process.WaitForResultAsync()).AssertSuccess();
            },
            context.Deadline
        );

    private TestChildProcess Start(IEnumerable<string> rows, params string[] options)
    {
        File.WriteAllLines(UsedPath, rows.Shuffle());
        var cluster = context.Cluster;
        var environment = new Dictionary<string, string>
        {
            ["ORDO_SERVER"] = string.Join(',', cluster.Members.Select(member => member.Host.ApiUrl)),
            ["ORDO_TOKEN"] = cluster.Admin.Token,
            ["ORDO_CA"] = cluster.Certificates.ClientCaPath,
        };

        // A lost response can leave the last invoice of a day without a document.
        var acceptIncomplete = $"--accept-incomplete={Counter.Invoices.SequenceName}";
        string[] arguments = ["seq", "resume", "--used", UsedPath, acceptIncomplete, "--yes", .. options];
        return TestChildProcess.Start(".", cluster.Executable, arguments, environment);
    }
}
