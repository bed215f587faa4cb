using System.CommandLine;
using Ordo.Cli.Commands;
using Ordo.Cli.Files;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Primitives;

namespace Ordo.Cli.Backups;

/// <summary>The options that let a restore go back behind newer data, which it otherwise refuses to do.</summary>
internal sealed class NewerDataOptions
{
    private readonly Option<string> _exportNewer = CommonOptions.Text(
        "--export-newer",
        "FILE",
        "Continue even if retired data or another backup is newer, and write its last numbers and voids to this file. "
            + "The sequences then stay suspended until 'ordo seq resume --voids' gets the file."
    );

    private readonly Option<bool> _acceptKeyConflicts = new("--accept-key-conflicts")
    {
        Description =
            "With --export-newer: continue even if another cluster may have given the same numbers to other "
            + "idempotency keys. A retry with an old key can then get the number of another document.",
    };

    public void AddTo(CliCommand command)
    {
        command.Add(_exportNewer);
        command.Add(_acceptKeyConflicts);
        command.RequireFor(_exportNewer, _acceptKeyConflicts);
    }

    public string? GetExportPath(ParseResult parsed) => parsed.GetValue(_exportNewer);

    /// <summary>Writes the export if one is requested, and returns the IDs that the new cluster must await.</summary>
    /// <exception cref="CommandException">There is newer data, and the options do not accept that.</exception>
    public IReadOnlyList<string> RefuseOrExport(ParseResult parsed, RestoreSource source, List<OtherState> others)
    {
        var newer = FindNewer(source, others);
        var path = GetExportPath(parsed);
        var diverged = newer.Find(item => item.Comparison.Relation == StateRelation.Diverged);
        if (diverged is not null && !parsed.GetValue(_acceptKeyConflicts))
        {
            // A cluster that was initialized by mistake must not hide the newer data of the real one.
            var continuation =
                diverged.Comparison.IsUnrelated && path is null
                    ? newer.Find(item => item.Comparison.Relation == StateRelation.Newer)
                    : null;
            throw Refuse(continuation ?? diverged, source);
        }

        if (path is null)
        {
            return newer is [var newest, ..] ? throw Refuse(newest, source) : [];
        }

        var sequences = newer.SelectMany(item =>
            item.State.Sequences.Concat(DiscardedNumbers.Find(item.State, source.State))
                .Where(sequence => item.Comparison.Names?.Contains(sequence.Name) != false)
        );
        var ids = newer.ConvertAll(item => $"{item.State.Summary.ClusterId}@{item.State.Summary.Position}");
        Write(path, new VoidExport([.. sequences], ids));
        return ids;
    }

    /// <summary>Returns the last state of each cluster unless it is harmless. The newest one comes first.</summary>
    private static List<NewerState> FindNewer(RestoreSource source, List<OtherState> others)
    {
        if (others.Count == 0)
        {
            return [];
        }

        var summary = StateSummary.Of(source);
        return
        [
            .. others
                .OrderByDescending(other => other.Summary.Position)
                .DistinctBy(other => other.Summary.ClusterId)
                .Select(other => new NewerState(other, StateComparison.Of(summary, other.Summary)))
                .Where(item => item.Comparison.Relation != StateRelation.Harmless)
                .OrderByDescending(item => item.State.Summary.Time),
        ];
    }

    /// <summary>
    /// An earlier export may still be awaited, so only a repeated command may find its file in place.
    /// </summary>
    private static void Write(string path, VoidExport export)
    {
        var content = export.ToJson();
        using var file = new PendingFile(path, isSecret: true);
        if (File.Exists(path) && !File.ReadAllBytes(path).AsSpan().SequenceEqual(content))
        {
            throw new CommandException($"Nothing was restored: '{path}' exists. Give --export-newer another name.");
        }

        file.Stream.Write(content);
        file.Commit();
    }

    private static CommandException Refuse(NewerState newer, RestoreSource source)
    {
        var (path, isBackup, summary, _, _) = newer.State;
        var chosen = source.Backup is null ? "the chosen directory" : "this backup";
        var command = isBackup
            ? ShellCommand.Mention($"ordo restore {path}")
            : ShellCommand.Mention($"ordo cluster recover {path} --accept-data-loss");
        var keep = $"To keep that state, run {command} with the same --config or --data.";
        var export = "add --export-newer FILE, which saves the newer numbers and voids for the resume.";
        var unrelated =
            $"'{path}' holds another cluster, {summary.ClusterId}, which seems to share no history with {chosen}. "
            + "One of the two may have been initialized by mistake.";
        var problem = newer.Comparison.Relation switch
        {
            StateRelation.Ahead when newer.Comparison.IsUnrelated => $"{unrelated} That cluster is older, and has "
                + $"higher numbers of '{newer.Comparison.Names!.Min()}'. {keep} Only if {chosen} has the real "
                + $"cluster, {export}",
            StateRelation.Diverged when newer.Comparison.IsUnrelated => $"{unrelated} If {chosen} has the real "
                + "cluster, add --export-newer FILE and --accept-key-conflicts. Then check the documents that got "
                + "their numbers from the other one, because older documents and idempotency keys can have the same "
                + $"numbers. Only if the other cluster is the real one, run {command} with the same --config "
                + "or --data.",
            StateRelation.Newer => $"'{path}' is newer than {chosen}. {keep} To go back all the same, {export}",
            StateRelation.Ahead => $"'{path}' has newer numbers of '{newer.Comparison.Names!.Min()}' than {chosen}. "
                + $"To continue, {export}",
            _ => $"'{path}' holds another cluster, {summary.ClusterId}, which has issued numbers on its own. Some "
                + $"idempotency keys in {chosen} can have the same numbers, so a retry with such a key would get the "
                + $"number of another document. {keep} Only if no application has used that cluster, or if none can "
                + "retry an earlier request, add --export-newer FILE and --accept-key-conflicts.",
        };
        return new CommandException($"Nothing was restored: {problem}");
    }

    private sealed record NewerState(OtherState State, StateComparison Comparison);
}
