using System.Text.Json;
using Ordo.Cli.Api;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Registers;

/// <summary>One number that a register and a user's own table do not have alike.</summary>
internal sealed record Difference(string Number, string Date, string Key, string What);

/// <summary>
/// Compares a register with the numbers of documents that its user has: each on one side only is found.
/// </summary>
internal sealed class IssuedCheck
{
    private static readonly string[] Separators = [",", ";", "\t"];

    private readonly Dictionary<string, int> _issued = new(StringComparer.Ordinal);
    private readonly List<Difference> _differences = [];

    public IReadOnlyList<Difference> Differences => _differences;

    public int Numbers { get; private set; }

    public int Voids { get; private set; }

    public int Archived { get; private set; }

    /// <summary>How many were issued before there was this register.</summary>
    public int Older { get; private set; }

    /// <summary>Reads the first column of the user's table; a head line has no digit.</summary>
    /// <remarks>The table may be derived from an export of the register, so its escaping is undone.</remarks>
    /// <exception cref="CommandException">It cannot be read.</exception>
    public void ReadIssued(string file)
    {
        try
        {
            using var text = file == "-" ? StandardInput.Reader : new StreamReader(file);
            foreach (
                var number in RegisterFile
                    .Lines(text, Separators)
                    .Select(fields => SpreadsheetText.Unescape(fields[0]))
                    .Where(number => number.Any(char.IsAsciiDigit))
            )
            {
                _issued[number] = _issued.GetValueOrDefault(number) + 1;
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw new CommandException($"'{file}' cannot be read: {failure.Message}");
        }
    }

    public void Take(RegisterLine line)
    {
        Numbers++;
        Voids += line.IsVoid ? 1 : 0;
        var times = _issued.Remove(line.Number, out var count) ? count : 0;
        var what = (line.IsVoid, times) switch
        {
            (true, 0) or (false, 1) => null,
            (true, _) => $"void ({line.Reason}), and yet issued",
            (false, 0) => line.Date.Length == 0 ? "not issued; given between a backup and its restore" : "not issued",
            _ => $"issued {times} times",
        };
        if (what is not null)
        {
            _differences.Add(new Difference(line.Number, line.Date, line.Key, what));
        }
    }

    /// <summary>
    /// What is left was issued, and is not in the register: because it is archived, older than that, or was never
    /// given.
    /// </summary>
    /// <param name="only">The only period that was compared; null for all.</param>
    public void Finish(JsonElement sequence, string? only)
    {
        var rule = PeriodRule.Of(
            sequence.Text("period") is not "-" and var kind ? kind : null,
            sequence.Text("yearBegins")
        );
        var formats = sequence.List("formats").Select(each => NumberFormat.Of(each.Text("format"), rule)).ToList();
        var periods = sequence
            .List("periods")
            .ToDictionary(
                period => period.Text("period"),
                period => (Start: period.Number("start"), KeptFrom: period.Number("keptFrom"))
            );
        foreach (var number in _issued.Keys.Order(StringComparer.Ordinal))
        {
            var (period, id) = formats
                .Select(format =>
                    format.TryRead(number, out var date, out var id) ? (rule.NameOf(rule.BeginOf(date)), id) : default
                )
                .FirstOrDefault(read => read != default);
            if (only is not null && period is not null && period != only)
            {
                continue;
            }

            var isKnown = period is not null && periods.ContainsKey(period);
            if (
                period is not null
                && (
                    isKnown
                        ? id < periods[period].Start
                        : string.CompareOrdinal(period, periods.Keys.FirstOrDefault()) < 0
                )
            )
            {
                Older++;
            }
            else if (isKnown && id < periods[period!].KeptFrom)
            {
                Archived++;
            }
            else
            {
                _differences.Add(new Difference(number, "", "", "issued, and never given"));
            }
        }
    }
}
