using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Serialization;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Primitives;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo locks [NAME]</c>: lists the locks in use, or the holders and waiters of one lock.</summary>
internal static partial class LocksCommand
{
    public static CliCommand Create()
    {
        var name = NameArgument.ForLock("The lock to show. If you omit it, all locks in use are listed.");
        name.Arity = ArgumentArity.ZeroOrOne;
        var deleteReservations = new Option<bool>("--delete-reservations")
        {
            Description = "End the reservations that earlier runs have left with --hold-at-least.",
        };
        var command = new CliCommand(
            "locks",
            "Lists the locks that are in use, or shows the holders and waiters of one lock.",
            "ordo locks",
            "ordo locks nightly",
            "ordo locks nightly --delete-reservations"
        )
        {
            name,
            deleteReservations,
        };
        command.SetAction(async parsed =>
        {
            if (parsed.GetValue(deleteReservations) && parsed.GetValue(name) is null)
            {
                throw new CommandException(
                    "--delete-reservations needs the name of a lock.",
                    CommandException.UsageExitCode
                );
            }

            using var client = await parsed.ConnectAsync();
            if (parsed.GetValue(name) is { } lockName)
            {
                if (parsed.GetValue(deleteReservations))
                {
                    await client.Lock(lockName).DeleteReservationsAsync();
                    parsed.PrintResult($"deleted the reservations of {lockName}");
                    return;
                }

                PrintLock(await client.Lock(lockName).GetAsync(), parsed.WantsJson);
            }
            else
            {
                PrintList(await client.ListLocksAsync().ToListAsync(), parsed.WantsJson);
            }
        });
        return command;
    }

    private static void PrintList(List<LockInfo> locks, bool json)
    {
        if (json)
        {
            JsonOutput.Print(new LockListJson([.. locks.Select(ToSummaryJson)]), LocksJsonContext.Default.LockListJson);
            return;
        }

        var table = new TextTable("name", "limit", "holders", "waiters", "revoked", "reserved", "first holder");
        foreach (var state in locks)
        {
            table.AddRow(
                state.Name,
                $"{state.Limit}",
                $"{state.HolderCount}",
                $"{state.WaiterCount}",
                $"{state.RevokedHolderCount}",
                $"{state.ReservationCount}",
                state.Holders is [var first, ..] ? LineSanitizer.Sanitize(first.Value) : "-"
            );
        }

        table.WriteToConsole();
    }

    private static void PrintLock(LockInfo state, bool json)
    {
        if (json)
        {
            JsonOutput.Print(ToJson(state), LocksJsonContext.Default.LockJson);
            return;
        }

        var table = new TextTable("state", "lease", "token", "value");
        foreach (var holder in state.Holders)
        {
            table.AddRow("holding", $"{holder.LeaseId}", $"{holder.Token}", LineSanitizer.Sanitize(holder.Value));
        }

        for (var i = 0; i < state.RevokedHolderCount; i++)
        {
            table.AddRow("revoked", "-", "-", "-");
        }

        for (var i = 0; i < state.ReservationCount; i++)
        {
            table.AddRow("reserved", "-", "-", i == 0 ? $"until {JsonOutput.FormatTime(state.ReservedUntil)}" : "-");
        }

        foreach (var waiter in state.Waiters)
        {
            table.AddRow("waiting", $"{waiter.LeaseId}", "-", LineSanitizer.Sanitize(waiter.Value));
        }

        table.WriteToConsole();
        if (state.WaiterCount > state.Waiters.Count)
        {
            StandardError.WriteLine($"Only the first {state.Waiters.Count} of {state.WaiterCount} waiters are shown.");
        }
    }

    private static LockJson ToSummaryJson(LockInfo state) => ToJson(state) with { Holders = null, Waiters = null };

    private static LockJson ToJson(LockInfo state)
    {
        var holders = state
            .Holders.Select(holder => new HolderJson($"{holder.LeaseId}", holder.Token, holder.Value))
            .ToList();
        return new LockJson(
            state.Name,
            state.Limit,
            holders.FirstOrDefault(),
            state.HolderCount,
            state.WaiterCount,
            state.RevokedHolderCount,
            state.ReservationCount,
            JsonOutput.FormatTime(state.ReservedUntil),
            holders,
            [.. state.Waiters.Select(waiter => new WaiterJson($"{waiter.LeaseId}", waiter.Value))]
        );
    }

    private sealed record LockListJson(IReadOnlyList<LockJson> Locks);

    private sealed record LockJson(
        string Name,
        int Limit,
        HolderJson? Holder,
        int HolderCount,
        int WaiterCount,
        int RevokedHolderCount,
        int ReservationCount,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? ReservedUntil,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyList<HolderJson>? Holders,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyList<WaiterJson>? Waiters
    );

    private sealed record HolderJson(string Lease, long Token, string Value);

    private sealed record WaiterJson(string Lease, string Value);

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(LockListJson))]
    private sealed partial class LocksJsonContext : JsonSerializerContext;
}
