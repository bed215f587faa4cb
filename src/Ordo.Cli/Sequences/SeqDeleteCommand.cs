using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.Json.Nodes;
using Ordo.Cli.Clients;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.StateMachine;
using Proto = Ordo.Protocol.V1;

namespace Ordo.Cli.Sequences;

/// <summary><c>ordo seq delete</c>: deletes one or many sequences.</summary>
internal static class SeqDeleteCommand
{
    private const string FromStandardInput = "-";
    private const int MaxConcurrentRequests = 128;

    public static CliCommand Create()
    {
        var names = new Argument<string[]>("names")
        {
            Description =
                "The sequences, or - to read one name from each line of standard input. The input can also be the "
                + "table of 'ordo seq list'. With that command's --unused-for or --deleted, a sequence that has "
                + "been used since the listing is kept.",
            HelpName = "NAME",
            Arity = ArgumentArity.OneOrMore,
            CustomParser = ParseNames,
        };
        var yes = CommonOptions.Yes();
        var purge = new Option<bool>("--purge")
        {
            Description =
                "Also forget the name, even if the sequence was deleted earlier. It can then start over and "
                + "repeat its numbers. This also deletes the entries of a register whose periods are closed.",
        };
        var command = new CliCommand(
            "delete",
            "Deletes sequences and their idempotency keys. The cluster remembers the names, so that no number repeats.",
            "ordo seq delete invoices",
            "ordo seq delete test-run --purge --yes"
        )
        {
            names,
            purge,
            yes,
        };
        command.SetAction(async parsed =>
        {
            var arguments = parsed.GetRequiredValue(names);
            var readsInput = arguments is [FromStandardInput];
            var purges = parsed.GetValue(purge);
            var listed = readsInput
                ? SequenceList.Read(StandardInput.Reader)
                : arguments.Select(name => new Proto.DeleteSequenceRequest { Name = name });
            var requests = listed.DistinctBy(request => request.Name).ToList();
            requests.ForEach(request => request.Purge = purges);
            if (requests.Count > 0 && !parsed.GetValue(yes))
            {
                Confirm(requests, purges, readsInput);
            }

            using var client = await parsed.ConnectAsync();
            var action = purges ? "purged" : "deleted";
            if (!readsInput && arguments is [var only])
            {
                await DeleteAsync(client, requests[0]);
                parsed.PrintResult($"{action} {only}");
                return;
            }

            await DeleteAllAsync(client, requests, action, parsed.WantsJson);
        });
        return command;
    }

    private static string[] ParseNames(ArgumentResult result)
    {
        string[] names = [.. result.Tokens.Select(token => token.Value)];
        foreach (var name in names)
        {
            // A mistyped option is also a valid name. For example, "--prefix a" would delete the sequence "a".
            var error =
                names.Length > 1 && name.StartsWith('-')
                    ? $"Unrecognized option '{name}'. Pass - or a name that starts with it as the only name"
                    : ResourceNameRules.Validate(name, "sequence");
            if (error is not null)
            {
                result.AddError(error);
                break;
            }
        }

        return names;
    }

    private static void Confirm(List<Proto.DeleteSequenceRequest> requests, bool purges, bool readsInput)
    {
        var first = requests[0].Name;
        var owner = requests.Count == 1 ? "its" : "their";
        var data = purges ? $"every record of {owner} used numbers" : $"{owner} idempotency keys";
        if (requests.Count == 1)
        {
            Confirmation.ConfirmDeletion($"the sequence '{first}' and {data}", "name", first, readsInput);
            return;
        }

        var selection = $"a list of {requests.Count} sequences, from '{first}' to '{requests[^1].Name}', and {data}";
        Confirmation.ConfirmDeletion(selection, "length", $"{requests.Count}", readsInput);
    }

    /// <summary>Continues after a rejection, which concerns one sequence, but stops if the cluster fails.</summary>
    private static async Task DeleteAllAsync(
        OrdoClient client,
        List<Proto.DeleteSequenceRequest> requests,
        string action,
        bool wantsJson
    )
    {
        List<Outcome> outcomes = [];
        foreach (var chunk in requests.Chunk(MaxConcurrentRequests))
        {
            var finished = await Task.WhenAll(chunk.Select(request => TryDeleteAsync(client, request)));
            outcomes.AddRange(finished);
            foreach (var deleted in finished.Where(outcome => outcome.Failure is null && !wantsJson))
            {
                Console.Out.WriteLine($"{action} {deleted.Name}");
            }

            if (finished.Any(outcome => outcome.StopsCommand))
            {
                break;
            }
        }

        var untried = requests[outcomes.Count..].ConvertAll(request => request.Name);
        if (wantsJson)
        {
            JsonOutput.Print(ToJson(outcomes, untried));
        }
        else if (requests.Count == 0)
        {
            StandardError.WriteLine("The input names no sequence, so nothing was deleted.");
        }
        else
        {
            var failed = outcomes.Where(outcome => outcome.Failure is not null);
            SequenceErrorList.Print(failed.Select(outcome => (outcome.Name, outcome.Failure!.Message)));
        }

        // The exit code is that of the worst failure, and an unknown outcome has the highest.
        var failures = outcomes.Select(outcome => outcome.Failure).OfType<RequestFailedException>().ToList();
        if (failures.MaxBy(failure => failure.ExitCode) is { } worst)
        {
            var rest = untried is [var next, ..]
                ? $" The last {untried.Count:N0}, from '{next}' on, were not tried."
                : "";
            var doubt =
                worst.ExitCode == RequestFailedException.OutcomeUnknownExitCode ? " or have an unknown outcome" : "";
            throw new CommandException(
                $"Deleted {outcomes.Count - failures.Count:N0} of {requests.Count:N0} sequences, and "
                    + $"{failures.Count:N0} failed{doubt}.{rest}",
                worst.ExitCode
            );
        }
    }

    private static JsonObject ToJson(List<Outcome> outcomes, List<string> untried)
    {
        var deleted = outcomes.Where(outcome => outcome.Failure is null).Select(outcome => (JsonNode)outcome.Name);
        var failed =
            from outcome in outcomes
            where outcome.Failure is not null
            let problem = outcome.Failure!.Problem
            select new JsonObject
            {
                ["name"] = outcome.Name,
                ["code"] = problem.Code,
                ["detail"] = problem.Detail,
            };
        return new JsonObject
        {
            ["deleted"] = new JsonArray([.. deleted]),
            ["failed"] = new JsonArray([.. failed]),
            ["notTried"] = new JsonArray([.. untried.Select(name => (JsonNode)name)]),
        };
    }

    private static async Task<Outcome> TryDeleteAsync(OrdoClient client, Proto.DeleteSequenceRequest request)
    {
        try
        {
            await DeleteAsync(client, request);
            return new Outcome(request.Name);
        }
        catch (OrdoException failure)
        {
            var stops = failure is not OrdoRejectedException { ErrorCode: not OrdoErrorCode.Unauthenticated };
            return new Outcome(request.Name, RequestFailedException.From(failure), stops);
        }
    }

    private static async Task DeleteAsync(OrdoClient client, Proto.DeleteSequenceRequest deletion) =>
        await client.WriteInvoker.InvokeAsync(
            static (member, request, call) => member.Sequences.DeleteSequenceAsync(request, call),
            deletion,
            CancellationToken.None
        );

    private sealed record Outcome(string Name, RequestFailedException? Failure = null, bool StopsCommand = false);
}
