using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Serialization;
using Ordo.Cli.Clients;
using Ordo.Cli.Commands;
using Ordo.Cli.Files;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Resume;

/// <summary><c>ordo seq resume</c>: lets sequences issue numbers again after a restore.</summary>
internal static partial class SeqResumeCommand
{
    public static CliCommand Create()
    {
        var used = new Option<string[]>("--used")
        {
            Description =
                "The numbers in use, such as CSV rows of sequence,number, or - for standard input. Export them after "
                + "you have stopped the applications. The row NAME,none names a sequence that has no numbers. Can be "
                + "repeated.",
            HelpName = "FILE",
        };
        used.Validators.Add(result =>
        {
            if (result.Tokens.Any(token => token.Value.Length == 0))
            {
                result.AddError("--used is empty");
            }
        });
        var sequence = new Option<string>("--sequence")
        {
            Description = "The sequence of the numbers in files that have no column for it.",
            HelpName = "SEQUENCE",
            CustomParser = CliOptions.CreateValidatingParser(SequenceRules.ValidateName),
        };
        var column = NumberFileInput.CreateColumnOption();
        var all = new Option<bool>("--all")
        {
            Description =
                "State that the file is complete for the whole cluster. This also resumes the sequences that it "
                + "omits, and new names. If the cluster never issued a number, pass --used none.",
        };
        var skip = CliOptions.IntegerOption(
            "--skip",
            "With --all: how many IDs to skip in each sequence that has no format and is missing from the file. Use "
                + "at least as many as such a sequence can have issued since the backup.",
            0,
            long.MaxValue
        );
        var voids = VoidFiles.CreateOption();
        var acceptIncomplete = new Option<string[]>("--accept-incomplete")
        {
            Description =
                "Resume these sequences even if the file ends before their last number that is not void. This can "
                + "repeat numbers, unless you know that no document has the missing ones. Takes one or more names.",
            HelpName = "SEQUENCE",
            AllowMultipleArgumentsPerToken = true,
        };
        var createLike = CommonOptions.Text(
            "--create-like",
            "SEQUENCE",
            "Create the missing sequences of the file with the settings and the newest format of this sequence."
        );
        var noWait = new Option<bool>("--no-wait")
        {
            Description = "Resume even if voters are missing. By default, wait for them for 5m, or for --timeout.",
        };
        var dryRun = new Option<bool>("--dry-run") { Description = "Show the plan, and change nothing." };
        var yes = CommonOptions.Yes();
        var command = new CliCommand(
            "resume",
            "Resumes suspended sequences after a restore. Each continues after its highest numbers in use.",
            "ordo seq resume --used used.csv --all",
            "ordo seq resume --used used.csv --voids voids.json --all",
            "ordo seq resume --used used.csv --all --skip 10000 --dry-run",
            "ordo seq resume --used shop.csv --used store.csv --sequence invoices"
        )
        {
            used,
            sequence,
            column,
            all,
            skip,
            voids,
            acceptIncomplete,
            createLike,
            noWait,
            dryRun,
            yes,
        };
        command.RequireFor(all, skip);
        command.Validators.Add(result =>
        {
            if (result.GetResult(used) is null)
            {
                result.AddError("specify the numbers in use with --used FILE");
            }
        });
        command.SetAction(async parsed =>
        {
            using var client = await ClientFactory.ConnectAsync(parsed.GetConnection() with { MayBeStarting = true });
            var definition = parsed.GetValue(createLike) is { } name ? await GetDefinitionAsync(client, name) : null;
            var options = new ResumeOptions
            {
                All = parsed.GetValue(all),
                Skip = parsed.GetValue(skip),
                Voids = await VoidFiles.ReadAsync(parsed.GetValue(voids) ?? []),
                AcceptIncomplete = [.. (parsed.GetValue(acceptIncomplete) ?? []).SelectMany(names => names.Split(','))],
                DefineMissing = _ => definition,
                WaitForVoters = !parsed.GetValue(noWait),
            };
            options = options with { VoterTimeout = parsed.GetValue(GlobalOptions.Timeout) ?? options.VoterTimeout };
            var report = parsed.WantsJson ? StandardError.Writer : Console.Out;
            var fileOptions = await ResumeInput.GetOptionsAsync(
                client,
                parsed.GetValue(sequence),
                parsed.GetValue(column),
                definition
            );
            var plan = await ShowPlanAsync(
                client,
                new ResumeInput(parsed.GetValue(used)!, fileOptions),
                options,
                report
            );
            var run = new ResumeRun(client, plan, StandardError.WriteLine, CancellationToken.None);
            if (!parsed.GetValue(dryRun) && plan.HasChanges)
            {
                await run.WaitForVotersAsync();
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
            if (!options.All && plan.IsSuspended)
            {
                report.WriteLine("New names stay suspended until you run this command with --all.");
            }
        });
        return command;
    }

    /// <summary>
    /// Returns the settings that <c>--create-like</c> copies from an existing sequence. Its earlier formats and the
    /// start IDs of individual periods are not copied, because they describe only the past of that one sequence.
    /// </summary>
    private static async Task<SequenceOptions> GetDefinitionAsync(OrdoClient client, string name)
    {
        var model = await client.GetSequence(name).GetAsync() ?? throw ClientErrors.SequenceNotFound(name);
        return new SequenceOptions
        {
            Start = model.Start,
            Step = model.Step,
            KeyRetention = model.KeyRetention,
            Format = model.Format,
            Period = model.Register?.Period ?? NumberPeriod.Never,
            YearStart = model.Register?.YearStart ?? default,
            Chronological = model.Register?.Chronological ?? false,
            MaxLength = model.Register?.MaxLength,
        };
    }

    private static async Task<ResumePlan> ShowPlanAsync(
        OrdoClient client,
        ResumeInput input,
        ResumeOptions options,
        TextWriter report
    )
    {
        var plan = await client.Admin.PlanResumeAsync(input.Read().ToAsyncEnumerable(), options);
        var damage = ResumeInput.FindDamage(plan);
        if (damage is null)
        {
            await input.StrayNumbers.VerifyAsync(client, plan);
            report.WriteLine(plan);
        }

        SequenceErrorList.Print(plan.ErrorsByName);
        return damage is null ? plan : throw new CommandException(damage);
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
        finally
        {
            SequenceErrorList.Print(run.Rejections);
        }
    }

    private static void ThrowIfFailed(ResumePlan plan, ResumeRun run)
    {
        if (run.Errors.IsEmpty)
        {
            return;
        }

        var message = $"{FormatCount(run.Errors.Count)} failed. Fix the errors above, and run the command again.";
        var failed = plan.Sequences.FindAll(sequence => sequence.Errors.Count > 0);
        if (failed.Exists(sequence => sequence is { IsMissing: true, Definition: null }))
        {
            message +=
                " Create a missing sequence with its original settings, or copy them with --create-like SEQUENCE.";
        }

        var omittedCount = failed.Count(sequence =>
            sequence
                is { IsOmitted: true, HasFormat: false, IsRejected: true }
                    and ({ IsSuspended: true } or { Definition: not null })
        );
        if (omittedCount > 0 && plan.Options.Skip is null)
        {
            message +=
                $" The file omits {FormatCount(omittedCount)} of plain IDs. Add a row with the name and the "
                + "highest ID of each, or add --skip N.";
        }

        if (failed.Count(sequence => sequence.IsIncomplete) is > 0 and var incompleteCount)
        {
            message +=
                $" The export of {FormatCount(incompleteCount)} seems incomplete. Only if you know that it has "
                + "every document, add --accept-incomplete with the names.";
        }

        throw new CommandException(message);
    }

    private static string Summarize(ResumeRun run)
    {
        if (!run.HasChanged)
        {
            return run.Errors.IsEmpty ? "Nothing changed." : "Nothing was resumed.";
        }

        List<string> sentences = [];
        if (run.ResumedCount > 0 || run.HasResumedNewNames)
        {
            sentences.Add(
                $"Resumed {FormatCount(run.ResumedCount)}{(run.HasResumedNewNames ? " and new names" : "")}."
            );
        }

        if (run.VoidedCount > 0)
        {
            sentences.Add($"Voided {run.VoidedCount:N0} {(run.VoidedCount == 1 ? "number" : "numbers")} again.");
        }

        if (run.DeletedCount > 0)
        {
            sentences.Add($"Recorded the last ID of {FormatCount(run.DeletedCount)} that had been deleted.");
        }

        if (run.RaisedCount > 0)
        {
            sentences.Add($"Raised {FormatCount(run.RaisedCount)} that had already resumed.");
            sentences.Add("Check the numbers that were issued since then for duplicates.");
        }

        return string.Join(' ', sentences);
    }

    private static string FormatCount(int count) => count == 1 ? "1 sequence" : $"{count:N0} sequences";

    private static ResumeJson ToJson(ResumePlan plan, ResumeRun run) =>
        new(
            run.HasChanged,
            run.ResumedCount,
            run.HasResumedNewNames,
            plan.Changes.Where(change => change is { IsOmitted: false, IsDeleted: false })
                .Select(change => change.Name),
            plan.Changes.Where(change => change.Definition is not null).Select(change => change.Name),
            from change in plan.Changes
            from counter in change.Counters
            select new CounterJson(change.Name, counter.HasLast ? counter.Last : null, counter.Highest, counter.Ahead),
            plan.Sequences.Where(item => item is { IsOmitted: true, IsSuspended: true }).Select(item => item.Name),
            plan.Sequences.Where(item => item.IsIncomplete).Select(item => item.Name),
            plan.Sequences.Where(item => item.IsDeleted).Select(item => item.Name),
            run.VoidedCount,
            plan.Warnings,
            run.Errors
        );

    private sealed record CounterJson(string Sequence, string? Last, string Highest, long Ahead);

    private sealed record ResumeJson(
        bool Changed,
        int ResumedSequenceCount,
        bool ResumedNewNames,
        IEnumerable<string> Named,
        IEnumerable<string> Missing,
        IEnumerable<CounterJson> Counters,
        IEnumerable<string> Omitted,
        IEnumerable<string> Incomplete,
        IEnumerable<string> Deleted,
        int VoidedCount,
        IEnumerable<string> Warnings,
        IReadOnlyDictionary<string, string> Errors
    );

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(ResumeJson))]
    private sealed partial class ResumeJsonContext : JsonSerializerContext;
}
