using System.CommandLine;
using Ordo.Cli.Clients;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;
using Proto = Ordo.Protocol.V1;

namespace Ordo.Cli.Registers;

/// <summary>The subcommands of <c>ordo seq</c> that void numbers, and close, reopen and trim periods.</summary>
internal static class RegisterCommands
{
    public static CliCommand CreateVoidCommand()
    {
        var name = CreateNameArgument();
        var number = new Argument<string>("number")
        {
            Description = "The document number, such as INV-2026-00017. It is never read as an ID.",
            HelpName = "NUMBER",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var id = CliOptions.IntegerOption(
            "--id",
            "Select the number by its ID, such as 17, if only one period has issued it and the format has no series.",
            0,
            long.MaxValue
        );
        var reason = new Option<string>("--reason")
        {
            Description = "Why the number was never used on a document. The reason is recorded for audits.",
            HelpName = "TEXT",
            Required = true,
        };
        var fence = new FenceOption();
        var command = new CliCommand(
            "void",
            "Marks a number as void because no document uses it. The number is never issued again. "
                + "To cancel a document that exists, issue a credit note with its own number instead.",
            "ordo seq void invoices --id 1236 --reason \"order 4711 was paid elsewhere\"",
            "ordo seq void invoices INV-2026-01236 --reason \"printer jam\""
        )
        {
            name,
            number,
            id,
            reason,
            fence,
        };
        command.Validators.Add(result =>
        {
            var hasNumber = result.GetResult(number) is { Tokens.Count: > 0 };
            var hasId = result.GetResult(id) is not null;
            if (hasNumber == hasId)
            {
                result.AddError("specify either the document number or --id");
            }
        });
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var sequence = client.GetSequence(parsed.GetRequiredValue(name));
            sequence = parsed.GetValue(fence) is { } condition ? sequence.WithFence(condition) : sequence;
            var voided = parsed.GetValue(id) is { } numberId
                ? await sequence.VoidNumberAsync(numberId, parsed.GetRequiredValue(reason))
                : await VoidByNumberAsync(sequence, parsed.GetRequiredValue(number), parsed.GetRequiredValue(reason));
            parsed.PrintResult($"{voided.Number} is void (ID {voided.Id})", voided.ToProto());
        });
        return command;
    }

    public static CliCommand CreateCloseCommand()
    {
        var name = CreateNameArgument();
        var period = CreatePeriodArgument();
        period.Arity = ArgumentArity.ZeroOrOne;
        var through = CommonOptions.Text("--through", "PERIOD", "Close this period and all earlier ones.");
        var command = new CliCommand(
            "close",
            "Closes a period, so that the sequence issues no more numbers for that period.",
            "ordo seq close invoices 2025",
            "ordo seq close receipts --through 2025-12-31"
        )
        {
            name,
            period,
            through,
        };
        command.Validators.Add(result =>
        {
            var hasPeriod = result.GetResult(period) is { Tokens.Count: > 0 };
            var hasThrough = result.GetResult(through) is not null;
            if (hasPeriod == hasThrough)
            {
                result.AddError("specify either a period or --through");
            }
        });
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var sequence = client.GetSequence(parsed.GetRequiredValue(name));
            if (parsed.GetValue(through) is { } last)
            {
                await sequence.ClosePeriodsAsync(last);
                parsed.PrintResult($"all periods through {last} are closed");
            }
            else
            {
                await sequence.ClosePeriodAsync(parsed.GetRequiredValue(period));
                parsed.PrintResult($"{parsed.GetRequiredValue(period)} is closed");
            }
        });
        return command;
    }

    public static CliCommand CreateReopenCommand()
    {
        var name = CreateNameArgument();
        var period = CreatePeriodArgument();
        var command = new CliCommand(
            "reopen",
            "Lets a closed period issue numbers again.",
            "ordo seq reopen invoices 2025"
        )
        {
            name,
            period,
        };
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            await client.GetSequence(parsed.GetRequiredValue(name)).ReopenPeriodAsync(parsed.GetRequiredValue(period));
            parsed.PrintResult($"{parsed.GetRequiredValue(period)} is open");
        });
        return command;
    }

    public static CliCommand CreateTrimCommand()
    {
        var name = CreateNameArgument();
        var through = CommonOptions.Text("--through", "PERIOD", "The last period to trim, such as 2015 or 2015-12-31.");
        through.Required = true;
        var yes = CommonOptions.Yes();
        var command = new CliCommand(
            "trim",
            "Permanently deletes the entries, idempotency keys and counters of a period and all earlier ones. The "
                + "periods must be closed and past the key retention, and can never be reopened.",
            "ordo seq trim invoices --through 2015"
        )
        {
            name,
            through,
            yes,
        };
        command.SetAction(async parsed =>
        {
            var (target, period) = (parsed.GetRequiredValue(name), parsed.GetRequiredValue(through));
            if (!parsed.GetValue(yes))
            {
                Confirmation.ConfirmDeletion(
                    $"the entries through {period} of the sequence '{target}'",
                    "name",
                    target
                );
            }

            using var client = await parsed.ConnectAsync();
            var count = await client.GetSequence(target).TrimAsync(period);
            parsed.PrintResult(
                count == 1 ? $"trimmed 1 period of {target}" : $"trimmed {count} periods of {target}",
                new Proto.TrimRegisterResponse { PeriodCount = (uint)count }
            );
        });
        return command;
    }

    public static Argument<string> CreateNameArgument() =>
        NameArgument.ForSequence("The name of a sequence that was created with --format.");

    private static async Task<VoidedNumberInfo> VoidByNumberAsync(ISequence sequence, string number, string reason)
    {
        try
        {
            return await sequence.VoidNumberAsync(number, reason);
        }
        catch (OrdoRejectedException failure)
            when (failure.ErrorCode == OrdoErrorCode.NotFound && number.All(char.IsAsciiDigit))
        {
            throw RequestFailedException.From(failure, $"{failure.Message} If you mean the ID, use --id {number}.");
        }
    }

    private static Argument<string> CreatePeriodArgument() =>
        new("period")
        {
            Description = "The period, such as 2025, 2025-Q4, 2025-12, 2025-W52 or 2025-12-31.",
            HelpName = "PERIOD",
        };
}
