using System.CommandLine;
using System.Globalization;
using Ordo.Cli.Commands;
using Ordo.Cli.Import;
using Ordo.Cli.Registers;
using Ordo.Cli.Resume;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Server.Options;
using Proto = Ordo.Protocol.V1;

namespace Ordo.Cli.Sequences;

/// <summary><c>ordo seq</c>: manages sequences and their registers.</summary>
internal static class SeqCommand
{
    public static CliCommand Create() =>
        new("seq", "Manages sequences and their registers.", "ordo seq list", "ordo seq get invoices")
        {
            SeqListCommand.Create(),
            SeqCreateCommand.Create(),
            CreateGetCommand(),
            CreateUpdateCommand(),
            CreateAdvanceCommand(),
            SeqImportCommand.Create(),
            SeqExportVoidsCommand.Create(),
            SeqResumeCommand.Create(),
            ExpireKeysCommand.Create(
                NameArgument.ForSequence("A sequence without a format. The keys of document numbers never expire."),
                "gets new IDs",
                "ordo seq expire-keys tickets",
                (client, name) => client.GetSequence(name).ExpireKeysAsync()
            ),
            SeqDeleteCommand.Create(),
            SeqRegisterCommand.Create(),
            SeqReportCommand.Create(),
            RegisterCommands.CreateVoidCommand(),
            RegisterCommands.CreateCloseCommand(),
            RegisterCommands.CreateReopenCommand(),
            RegisterCommands.CreateTrimCommand(),
            SeqCheckCommand.Create(),
        };

    private static CliCommand CreateGetCommand()
    {
        var name = CreateNameArgument();
        var readLevel = CommonOptions.ReadLevel();
        var command = new CliCommand(
            "get",
            "Shows a sequence's last issued ID and its definition, such as its step and format.",
            "ordo seq get invoices --read-level local --server 127.0.0.1:7420"
        )
        {
            name,
            readLevel,
        };
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();

            // GetAsync would return null for a deleted sequence, and lose the error that says how to continue it.
            var reply = await client.ReadInvoker.InvokeReadAsync(
                static (member, request, call) => member.Sequences.GetSequenceAsync(request, call),
                new Proto.GetSequenceRequest
                {
                    Name = parsed.GetRequiredValue(name),
                    ReadLevel = parsed.GetValue(readLevel).GetValueOrDefault().ToProto(),
                },
                CancellationToken.None
            );
            var info = reply.ToModel();
            parsed.PrintResult(string.Join(Environment.NewLine, SequencePrinter.Describe(info)), info.ToProto());
        });
        return command;
    }

    private static CliCommand CreateUpdateCommand()
    {
        var name = CreateNameArgument();
        var retention = CommonOptions.KeyRetention(
            "How long new idempotency keys are kept. Existing keys keep their retention. The key of a document "
                + "number lasts until its period is trimmed."
        );
        var format = CommonOptions.Text(
            "--format",
            "FORMAT",
            "The new number format. Periods that have numbers keep their format."
        );
        var fromPeriod = CommonOptions.Text(
            "--from-period",
            "PERIOD",
            "With --format: the first period of the format, such as 2027. Default: the period after the last "
                + "number that is not void."
        );
        var command = new CliCommand(
            "update",
            "Changes how long a sequence keeps idempotency keys, or how its numbers are formatted.",
            "ordo seq update invoices --key-retention 30d",
            "ordo seq update invoices --format 'RE-{yyyy}-{id:00000}'"
        )
        {
            name,
            retention,
            format,
            fromPeriod,
        };
        command.RequireOneOf(retention, format);
        command.RejectCombination(retention, format);
        command.RequireFor(format, fromPeriod);
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var sequence = client.GetSequence(parsed.GetRequiredValue(name));
            var update = new SequenceUpdate
            {
                KeyRetention = parsed.GetValue(retention),
                Format = parsed.GetValue(format),
                FromPeriod = parsed.GetValue(fromPeriod),
            };
            var changed = await sequence.UpdateAsync(update);
            var summary = update.Format is { } pattern
                ? $"prints {SequencePrinter.DescribeFormatChange(pattern, changed)}"
                : $"keeps new idempotency keys for {SettingText.FormatDuration(changed.KeyRetention)}";
            parsed.PrintResult($"{sequence.Name} {summary}", changed.ToProto());
        });
        return command;
    }

    private static CliCommand CreateAdvanceCommand()
    {
        var name = CreateNameArgument();
        var after = CommonOptions.Text(
            "--after",
            "NUMBER",
            "The last document number in use, which affects only its own period and series. For a sequence without "
                + "a format, the last ID."
        );
        after.Required = true;
        var reason = new Option<string>("--reason")
        {
            Description = "Why the numbers are skipped. The register and the audit log show it.",
            HelpName = "TEXT",
            CustomParser = CliOptions.CreateValidatingParser(StateMachine.SequenceRules.ValidateReason),
        };
        var yes = CommonOptions.Yes();
        var command = new CliCommand(
            "advance",
            "Makes a sequence continue after a number. It cannot be undone, so it first shows what it will skip.",
            "ordo seq advance tickets --after 1235 --yes",
            "ordo seq advance invoices --after INV-2026-01235 --reason \"issued by the old system\""
        )
        {
            name,
            after,
            reason,
            yes,
        };
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var sequence = client.GetSequence(parsed.GetRequiredValue(name));
            var before = await sequence.GetAsync();
            var number = parsed.GetRequiredValue(after);
            var target =
                before is { Format: null }
                && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var id)
                    ? new Proto.PreviewAdvanceRequest { Name = sequence.Name, AfterId = id }
                    : new Proto.PreviewAdvanceRequest { Name = sequence.Name, AfterNumber = number };
            if (!parsed.GetValue(yes))
            {
                await ConfirmAdvanceAsync(client, target);
            }

            var result = target.HasAfterId
                ? await sequence.AdvanceAsync(target.AfterId, parsed.GetValue(reason))
                : await sequence.AdvanceAsync(number, parsed.GetValue(reason));
            parsed.PrintResult(
                result.Changed
                    ? $"{sequence.Name} continues with {result.Next} instead of {result.PreviousNext} "
                        + $"({result.SkippedCount:N0} skipped)"
                    : $"nothing changed: {sequence.Name} already continues with {result.Next}",
                result.ToProto()
            );
            SequencePrinter.WarnIfSuspended(before);
        });
        return command;
    }

    private static async Task ConfirmAdvanceAsync(OrdoClient client, Proto.PreviewAdvanceRequest target)
    {
        var plan = await client.ReadInvoker.InvokeReadAsync(
            static (member, request, call) => member.Sequences.PreviewAdvanceAsync(request, call),
            target,
            CancellationToken.None
        );
        if (plan.SkippedCount > 0)
        {
            var count = plan.SkippedCount == 1 ? "1 number" : $"{plan.SkippedCount:N0} numbers";
            StandardError.WriteLine(
                $"{target.Name} will skip {count}, and continue with {plan.Next} instead of {plan.PreviousNext}."
            );
            Confirmation.ConfirmPlan();
        }
    }

    private static Argument<string> CreateNameArgument() => NameArgument.ForSequence("The sequence.");
}
