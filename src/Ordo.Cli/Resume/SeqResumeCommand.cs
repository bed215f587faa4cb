using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Serialization;
using Ordo.Cli.Clients;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Resume;

/// <summary><c>ordo seq resume</c>: lets sequences issue numbers again after a restore.</summary>
internal static partial class SeqResumeCommand
{
    /// <summary>
    /// The value of <c>--used</c> for a cluster that never issued a number. Only the operator can know that, because
    /// the restored state may be older than the first number.
    /// </summary>
    private const string NoNumbers = "none";

    public static CliCommand Create()
    {
        var used = CommonOptions.Text(
            "--used",
            "FILE",
            "The numbers in use, as CSV rows of sequence,number, or - for standard input. Export them after you "
                + "have stopped the applications. A header is optional. The row NAME,none names a sequence that has "
                + "no numbers."
        );
        var all = new Option<bool>("--all")
        {
            Description =
                "State that the file is complete for the whole cluster. This also resumes the sequences that it "
                + "omits, and new names. If the cluster never issued a number, pass --used none.",
        };
        var skip = CliOptions.IntegerOption(
            "--skip",
            "With --all: how many IDs each omitted sequence without a format skips as a margin.",
            0,
            long.MaxValue
        );
        var dryRun = new Option<bool>("--dry-run") { Description = "Show the plan, and change nothing." };
        var yes = CommonOptions.Yes();
        var command = new CliCommand(
            "resume",
            "Resumes suspended sequences after a restore. Each continues after its highest numbers in use.",
            "ordo seq resume --used used.csv --all",
            "ordo seq resume --used used.csv --all --skip 10000 --dry-run"
        )
        {
            used,
            all,
            skip,
            dryRun,
            yes,
        };
        command.Validators.Add(result =>
        {
            if (!result.GetValue(all) && result.GetResult(skip) is not null)
            {
                result.AddError("--skip requires --all");
            }
            else if (result.GetResult(used) is null)
            {
                result.AddError("specify the numbers in use with --used FILE");
            }
        });
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var resumeAll = parsed.GetValue(all) ? new ResumeAll(parsed.GetValue(skip)) : null;
            var plan = await CreatePlanAsync(client, parsed.GetValue(used)!, resumeAll);
            var report = parsed.WantsJson ? Console.Error : Console.Out;
            ResumePlanPrinter.Write(plan, report);
            foreach (var (name, error) in plan.Errors)
            {
                StandardError.WriteLine($"{name}: {error}");
            }

            var run = new ResumeRun(client.Admin, plan);
            if (!parsed.GetValue(dryRun) && (plan.Named.Count > 0 || plan.ResumesAll))
            {
                if (!parsed.GetValue(yes))
                {
                    Confirmation.ConfirmPlan();
                }

                await ExecuteAsync(run);
            }

            report.WriteLine(parsed.GetValue(dryRun) ? "Nothing changed, because this is a dry run." : Summarize(run));
            if (parsed.WantsJson)
            {
                JsonOutput.Print(ToJson(plan, run), ResumeJsonContext.Default.ResumeJson);
            }

            ThrowIfFailed(plan, run);
            if (resumeAll is null && (await client.GetClusterAsync()).NewNamesSuspended)
            {
                report.WriteLine("New names stay suspended until you run this command with --all.");
            }
        });
        return command;
    }

    private static async Task<ResumePlan> CreatePlanAsync(OrdoClient client, string path, ResumeAll? all)
    {
        // Another user may not see every sequence, and would fail only after --all had resumed some of them.
        if (
            all is not null
            && await client.Admin.GetCurrentUserAsync() is { } user
            && !user.Permissions.Admin.Contains("")
        )
        {
            throw new RequestFailedException(
                OrdoErrorCode.Forbidden,
                "--all needs the admin permission on all names. Omit it, or ask an admin."
            );
        }

        var sequences = await client.ListSequencesAsync().ToArrayAsync();

        // The list lacks the formats and periods of registers.
        await Parallel.ForAsync(0, sequences.Length, ResumeRun.Concurrency, async (index, stop) =>
        {
            if (sequences[index] is { Format: not null, Name: var name })
            {
                sequences[index] = await client.GetSequence(name).GetAsync(cancellationToken: stop)
                    ?? throw ClientErrors.SequenceNotFound(name);
            }
        });
        if (path == NoNumbers)
        {
            return ResumePlan.Create(sequences, rows: null, all);
        }

        try
        {
            using var reader = new StreamReader(path == "-" ? Console.OpenStandardInput() : File.OpenRead(path));
            return ResumePlan.Create(sequences, UsedNumbersFile.ReadRows(reader).WithProgress(), all);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new CommandException($"'{path}' cannot be read: {failure.Message}");
        }
    }

    private static async Task ExecuteAsync(ResumeRun run)
    {
        try
        {
            await run.ExecuteAsync();
        }
        catch (OrdoException failure)
        {
            throw RequestFailedException.From(
                failure,
                $"The run did not finish, and it is safe to repeat. {ClientErrors.GetMessage(failure)}"
            );
        }
    }

    private static void ThrowIfFailed(ResumePlan plan, ResumeRun run)
    {
        if (run.Errors.Count > 0)
        {
            var consequence = plan.All is null ? "" : ", which blocks --all";
            throw new CommandException(
                $"{FormatCount(run.Errors.Count)} failed{consequence}. Fix the errors above, and run the command again."
            );
        }
    }

    private static string Summarize(ResumeRun run)
    {
        var newNames = run.HasResumedNewNames ? " and new names" : "";
        var resumed = $"Resumed {FormatCount(run.ResumedCount)}{newNames}.";
        var raised =
            $"Raised {FormatCount(run.RaisedCount)} that had already resumed. "
            + "Check the numbers that were issued since then for duplicates.";
        return run switch
        {
            { HasChanged: false, Errors.Count: 0 } => "Nothing changed.",
            { HasChanged: false } => "Nothing was resumed.",
            { RaisedCount: 0 } => resumed,
            { ResumedCount: 0, HasResumedNewNames: false } => raised,
            _ => $"{resumed} {raised}",
        };
    }

    private static string FormatCount(int count) => count == 1 ? "1 sequence" : $"{count:N0} sequences";

    private static ResumeJson ToJson(ResumePlan plan, ResumeRun run) =>
        new(
            run.HasChanged,
            run.ResumedCount,
            run.HasResumedNewNames,
            plan.Named.Select(named => named.Sequence.Name),
            plan.Named.SelectMany(named => named.Counters),
            plan.Omitted.Select(sequence => sequence.Name),
            plan.Warnings,
            run.Errors
        );

    private sealed record ResumeJson(
        bool Changed,
        int ResumedSequenceCount,
        bool ResumedNewNames,
        IEnumerable<string> Named,
        IEnumerable<CounterComparison> Counters,
        IEnumerable<string> Omitted,
        IEnumerable<string> Warnings,
        IReadOnlyDictionary<string, string> Errors
    );

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(ResumeJson))]
    private sealed partial class ResumeJsonContext : JsonSerializerContext;
}
