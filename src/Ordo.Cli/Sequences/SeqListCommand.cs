using System.CommandLine;
using Google.Protobuf.WellKnownTypes;
using Ordo.Cli.Clients;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;
using Proto = Ordo.Protocol.V1;

namespace Ordo.Cli.Sequences;

/// <summary><c>ordo seq list</c>: lists sequences, or the names of deleted ones.</summary>
internal static class SeqListCommand
{
    private enum SortOrder
    {
        Name,
        LastUsed,
    }

    public static CliCommand Create()
    {
        var prefix = CommonOptions.Prefix();
        var unusedFor = new DurationOption(
            "--unused-for",
            "List only the sequences that have not been used for this long, counted from the end of the hour of their "
                + "last use.",
            "1s",
            "36500d"
        );
        var deleted = new Option<bool>("--deleted")
        {
            Description = "List the remembered names of deleted sequences instead. They use memory until a purge.",
        };
        var sort = CommonOptions.Choice(
            "--sort",
            "With last-used, the longest unused sequence is first. Default: name.",
            System.Enum.GetValues<SortOrder>()
        );
        var readLevel = CommonOptions.ReadLevel();
        var command = new CliCommand(
            "list",
            "Lists the sequences that you may read.",
            "ordo seq list",
            "ordo seq list --unused-for 90d --sort last-used",
            "ordo seq list --json"
        )
        {
            prefix,
            unusedFor,
            deleted,
            sort,
            readLevel,
        };
        command.RejectCombination(deleted, unusedFor, sort);
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var request = new Proto.ListSequencesRequest
            {
                Prefix = parsed.GetValue(prefix) ?? "",
                UnusedFor = parsed.GetValue(unusedFor)?.ToDuration(),
                Deleted = parsed.GetValue(deleted),
                ReadLevel = parsed.GetValue(readLevel).GetValueOrDefault().ToProto(),
            };
            var sequences = await ListAsync(client, request);
            if (parsed.GetValue(sort) == SortOrder.LastUsed)
            {
                sequences = [.. sequences.OrderBy(sequence => sequence.LastUsedAt?.Seconds ?? long.MaxValue)];
            }

            parsed.PrintResult(
                SequenceList.ToTable(sequences),
                new Proto.ListSequencesResponse { Sequences = { sequences } }
            );
        });
        return command;
    }

    private static async Task<List<Proto.Sequence>> ListAsync(OrdoClient client, Proto.ListSequencesRequest selection)
    {
        var sequences = await client
            .ReadInvoker.ListAsync(
                static (member, request, call) => member.Sequences.ListSequencesAsync(request, call),
                after => new Proto.ListSequencesRequest(selection) { After = after },
                static page => (page.Sequences.AsEnumerable(), page.NextAfter),
                CancellationToken.None
            )
            .ToListAsync();

        // An older member ignores the selection and lists every sequence, which must not reach a deletion.
        var isIgnored = sequences.Exists(sequence =>
            sequence.Deleted != selection.Deleted || (selection.UnusedFor is not null && sequence.LastUsedAt is null)
        );
        return isIgnored
            ? throw new RequestFailedException(
                OrdoErrorCode.Rejected,
                "A member runs an older version, which cannot select unused or deleted sequences. Upgrade all members."
            )
            : sequences;
    }
}
