using System.CommandLine;
using System.ComponentModel;
using System.Text.Json.Nodes;
using Ordo.Cli.Backups.Format4;
using Ordo.Cli.Commands;
using Ordo.Cli.Local;
using Ordo.Cli.Serve;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Options;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Cli.Backups;

/// <summary>
/// <c>ordo restore</c> and <c>ordo cluster recover</c>: create a new cluster from a backup, or from the data of one
/// surviving member.
/// </summary>
internal static class RestoreCommand
{
    public static CliCommand Create()
    {
        var yes = CommonOptions.Yes();
        yes.Description = "Do not ask before leaving out what an earlier version has stored and this one lacks.";
        return WithRestoreAction(
            new CliCommand(
                "restore",
                "Creates a new cluster from a backup. To avoid duplicates, every sequence is suspended until you "
                    + "run 'ordo seq resume'.",
                "ordo restore ordo.backup --data ordo-restored",
                "ordo restore ordo.backup --data ordo-restored --drop-user former-admin",
                "ordo restore ordo.backup --config /etc/ordo/ordo.json"
            )
            {
                yes,
            },
            BackupInput.CreateArgument(
                "From a directory with the backups of one cluster, the newest complete one is used."
            ),
            (parsed, path, import, _, _) =>
                BackupInput.Read(path, BackupDirectory.OpenNewestComplete, backup =>
                    ConvertedBackup.IsNeededFor(backup.Manifest)
                        ? ConvertAndLoad(backup, import, isConfirmed: parsed.GetValue(yes))
                        : Load(backup, import, CancellationToken.None)
                )
        );
    }

    /// <summary>Creates the command that recovers a cluster which has permanently lost its quorum.</summary>
    public static CliCommand CreateRecoverFromMemberCommand()
    {
        var directory = new Argument<string>("directory")
        {
            Description =
                "The data directory of the surviving member, which must be stopped. The command copies the "
                + "member's data to the --data directory. The old directory is not changed, and may be read-only.",
            HelpName = "DIR",
        };
        var acceptDataLoss = new Option<bool>("--accept-data-loss")
        {
            Description =
                "Accept that every change after the member's state is lost. Without this option, the command only "
                + "describes that state, and fails.",
        };
        var command = new CliCommand(
            "recover",
            "Creates a new cluster from the data of one member, after the quorum or etcd is permanently lost.",
            "ordo cluster recover ordo-data/member-2 --data ordo-recovered --accept-data-loss"
        )
        {
            acceptDataLoss,
        };
        command.IsOffline = true;
        return WithRestoreAction(command, directory, (parsed, path, import, users, target) =>
            SurvivingMember.Read(
                path,
                import,
                parsed.GetValue(acceptDataLoss),
                dropsAllUsers: users.NewAdminToken is not null,
                target.HasAdminToken
            )
        );
    }

    private static RestoreSource Load(Backup backup, SnapshotImport import, CancellationToken stop)
    {
        using var progress = new BackupProgress("unpacking", stop);
        var state = backup.Load(import, onProgress: progress.Report);
        progress.VerifyHistory(state);
        return new RestoreSource(backup.Manifest.ClusterId, state, backup.Manifest);
    }

    private static RestoreSource ConvertAndLoad(Backup backup, SnapshotImport import, bool isConfirmed)
    {
        RestoreSource source;
        IReadOnlyList<string> changes;

        // A signal must not leave the temporary copy behind. The copy is therefore also gone before the question.
        using (var signals = new ShutdownSignals())
        using (var converted = ConvertedBackup.Create(backup, signals.ShutdownToken))
        {
            source = Load(converted.Backup, import, signals.ShutdownToken);
            changes = converted.Changes;
        }

        ConvertedBackup.PrintChanges(StandardError.Writer, changes);
        if (changes.Count > 0 && !isConfirmed)
        {
            Confirmation.ConfirmPlan();
        }

        return source;
    }

    private static CliCommand WithRestoreAction(
        CliCommand command,
        Argument<string> source,
        Func<ParseResult, string, SnapshotImport, RestoreDropUserOptions.UserChanges, RestoreTarget, RestoreSource> read
    )
    {
        var data = new Option<string?>("--data")
        {
            Description =
                "An empty directory for the restored data. Without --config, it is required, and receives a local "
                + "cluster for 'ordo up'. With --config, the default is the member's configured data directory.",
            HelpName = "DIR",
        };
        var members = UpCommand.CreateMembersOption();
        var basePort = UpCommand.CreateBasePortOption();
        var config = new Option<string?>("--config")
        {
            Description =
                "The ordo.json of the new cluster. Use this option if the members will be started "
                + "separately with 'ordo serve'.",
            HelpName = "FILE",
        };
        var member = CliOptions.IntegerOption(
            "--member",
            "The member that receives the restored data when you use --config. The other members start with empty "
                + "directories. Default: the member that the configuration selects, or else the first.",
            1,
            ClusterFile.MaxMembers
        );
        var insecure = InsecureOption.Create();
        command.Add(source);
        Array.ForEach<Option>([data, members, basePort, config, member, insecure], command.Add);
        var users = new RestoreDropUserOptions();
        users.AddTo(command);
        var newerData = new NewerDataOptions();
        newerData.AddTo(command);
        command.SetAction(parsed =>
        {
            var path = parsed.GetValue(config);
            if (
                path is null
                    ? parsed.GetValue(member) is not null
                    : parsed.GetValue(members) is not null || parsed.GetValue(basePort) is not null
            )
            {
                throw CommandException.Usage(
                    path is null
                        ? "--member requires --config."
                        : "--config defines the members and their ports. Omit --members and --base-port."
                );
            }

            InsecureOption.ApplyToEnvironment(parsed, insecure);
            var sourcePath = parsed.GetRequiredValue(source);
            var userChanges = users.Parse(parsed);
            Restore(ReadSource, CreateTarget, userChanges, parsed.WantsJson);

            CheckedSource ReadSource(PendingRestore restore, RestoreTarget target)
            {
                var others = OtherStates.Read(restore, target, sourcePath);
                var loaded = read(parsed, sourcePath, restore.Import, userChanges, target);
                var exportIds = newerData.RefuseOrExport(parsed, loaded, others.Readable);
                return new CheckedSource(loaded, newerData.GetExportPath(parsed), exportIds, others.Notes);
            }

            RestoreTarget CreateTarget() =>
                path is null
                    ? RestoreTarget.ForUpCommand(
                        parsed.GetValue(data) ?? throw CommandException.Usage("Specify --config FILE or --data DIR."),
                        (int)(parsed.GetValue(members) ?? 3),
                        (int)(parsed.GetValue(basePort) ?? ClusterFile.DefaultBasePort)
                    )
                    : RestoreTarget.ForServeCommand(parsed.GetValue(data), path, (int?)parsed.GetValue(member));
        });
        return command;
    }

    private static void Restore(
        Func<PendingRestore, RestoreTarget, CheckedSource> read,
        Func<RestoreTarget> createTarget,
        RestoreDropUserOptions.UserChanges users,
        bool json
    )
    {
        // The report contains warnings, so it is also printed with --json.
        var report = json ? StandardError.Writer : Console.Out;
        var isRestored = false;
        try
        {
            var target = createTarget();
            target.EnsureEmptyOrInterruptedRestore();

            // Reading the source can take long, so first check everything that does not depend on its users.
            target.EnsureSecured(hasUsers: true);
            IReadOnlyList<string> unknownUsers = [];
            CheckedSource? input = null;
            var (source, configuration) = target.WriteRestoredCluster(restore =>
            {
                input = read(restore, target);
                var loaded = input.Source;
                var now = DateTimeOffset.UtcNow;
                unknownUsers = users.ApplyTo(loaded.State, now);
                target.EnsureSecured(hasUsers: loaded.State.AccessControl.Users.Count > 0);
                var others = target
                    .ClusterFile.Members.Select(member => member.Id)
                    .Where(id => id != target.FirstMemberId);
                var first = new MemberId(target.FirstMemberId);
                var prepared = ClusterRestore.PrepareNewCluster(
                    loaded.State,
                    first,
                    others,
                    target.UsesPeerTls,
                    now,
                    target.LogBackend,
                    backupTime: loaded.Backup?.Time
                );
                RestoredSequences.AwaitExports(loaded.State, input.ExportIds);
                return (loaded, prepared);
            });
            isRestored = true;
            var (sourceClusterId, state, backup) = source;
            var time = backup?.Time ?? DateTimeOffset.FromUnixTimeMilliseconds(state.ClusterTimeMs);
            report.WriteLine(
                $"Restored the state that cluster {sourceClusterId} had at {time:yyyy-MM-dd HH:mm:ss} UTC"
                    + (backup is null ? " (cluster time)" : "")
                    + $". The new cluster has the ID {configuration.ClusterId}."
            );
            foreach (var name in unknownUsers)
            {
                report.WriteLine(
                    $"The backup has no user '{name}', so only the certificates for that name were revoked. If "
                        + "you misspelled the name, run 'ordo user delete' before you start the applications."
                );
            }

            RestoreReport.Write(
                report,
                state,
                json && users.NewAdminToken is not null ? "see adminToken in the JSON output" : users.NewAdminToken,
                target.HasAdminToken
            );
            WriteExports(report, input!, state);
            report.WriteLine($"Next step: {target.NextStep}");

            // A note can overrule the next step, so the notes come last.
            input!.Notes.ForEach(report.WriteLine);
            if (json)
            {
                JsonOutput.Print(
                    new JsonObject
                    {
                        ["clusterId"] = $"{configuration.ClusterId}",
                        ["sourceClusterId"] = $"{sourceClusterId}",
                        ["backupTime"] = JsonOutput.FormatTime(time),
                        ["suspendedSequenceCount"] = state.Sequences.SuspendedCount,
                        ["adminToken"] = users.NewAdminToken,
                    }
                );
            }
        }
        catch (IOException failure) when (isRestored)
        {
            throw new CommandException($"The cluster was restored, but the report is incomplete: {failure.Message}");
        }
        catch (CorruptSnapshotException damage)
        {
            throw new CommandException(
                $"Nothing was restored: {damage.MessageWithoutAdvice} Use another member's directory, or a backup."
            );
        }
        catch (IOException failure) when (failure is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new CommandException($"Nothing was restored: {failure.Message} Check the path.");
        }
        catch (Exception failure)
            when (failure
                    is IOException
                        or UnauthorizedAccessException
                        or InvalidDataException
                        or StateCorruptException
                        or SnapshotFormatException
                        or HistoryReadException
                        or MemberInvariantException
                        or StorageException
                        or ConfigurationException
                        or Win32Exception
                        or OperationCanceledException
            )
        {
            throw new CommandException($"Nothing was restored: {failure.Message}");
        }
    }

    private static void WriteExports(TextWriter report, CheckedSource input, OrdoState state)
    {
        if (input.ExportPath is { } path)
        {
            report.WriteLine(
                input.ExportIds.Count > 0
                    ? $"The newer numbers and voids are in {path}. Pass it to 'ordo seq resume --voids'."
                    : $"No newer data was found, so {path} lists no numbers."
            );
        }

        if (state.Sequences.AwaitedExports.Except(input.ExportIds).Any())
        {
            report.WriteLine("The resume also needs the file that --export-newer wrote in an earlier restore.");
        }
    }

    /// <summary>A source that has been compared with the other states on this machine.</summary>
    /// <param name="ExportPath">The file of --export-newer, or null.</param>
    /// <param name="ExportIds">The IDs in that file.</param>
    /// <param name="Notes">Sentences about the data that was not compared.</param>
    private sealed record CheckedSource(
        RestoreSource Source,
        string? ExportPath,
        IReadOnlyList<string> ExportIds,
        List<string> Notes
    );
}
