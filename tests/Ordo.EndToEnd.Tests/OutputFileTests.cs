namespace Ordo.EndToEnd.Tests;

/// <summary>Tests the commands that write files with links, pipes, devices, other owners and full disks.</summary>
/// <remarks>The scripts use their own link instead of /dev/stdout, so that a defect cannot harm the machine.</remarks>
[Part(TestPart.Variants)]
public sealed class OutputFileTests(SharedMember shared)
{
    [Fact]
    public Task Backup_writes_only_its_data_to_standard_output_and_rejects_other_streams() =>
        RunAsync(
            """
            ln -s /dev/fd/1 stdout
            ordo backup - | cat > piped
            echo header > appended
            ordo backup - >> appended
            tail -n +2 appended > after-header
            for file in piped after-header; do ordo backup verify $file; done
            mkfifo fifo
            for path in fifo stdout /dev/fd/3; do fails_with 'not a regular file' ordo backup $path 3> third; done
            test -p fifo -a -L stdout
            fails_with 'cannot be combined' ordo backup - --json
            fill() { ordo backup - > /dev/full; }
            fails_with 'No space left' fill
            """
        );

    [Fact]
    [Tier(TestTier.Integration)]
    public Task Archive_can_be_read_from_a_pipe_or_extracted_with_tar() =>
        RunAsync(
            """
            ordo backup archive
            ordo backup verify <(cat archive) > expected
            mkdir extracted
            tar -xf archive -C extracted
            ordo backup verify extracted | cmp - expected
            ordo restore extracted --data restored --members 1
            """
        );

    [Fact]
    public Task Commands_write_through_symbolic_links() =>
        RunAsync(
            """
            mkdir -p real/inner
            ln -s real/inner linked
            for file in backup member.key contexts; do ln -s ../$file linked/$file; done
            ordo backup linked/backup
            ordo certs create --out linked
            ORDO_CONTEXT_FILE=linked/contexts ordo context create local
            for file in backup member.key contexts; do test -L linked/$file -a -s real/$file; done
            """
        );

    [Fact]
    public Task Backup_prunes_the_directory_that_it_writes_to_and_keeps_the_new_file() =>
        RunAsync(
            """
            mkdir -p backups real/inner real/backups
            ln -s real/inner linked
            touch backups/{00000001-2020,00000002-2999}0101T000000Z.manifest
            ordo backup linked/../backups/ --keep 1
            test "$(find . -name '*.manifest' | wc -l)" = 1
            ordo backup verify backups/00000003-*.manifest
            """
        );

    [Fact]
    public Task Commands_that_need_a_regular_file_reject_a_pipe() =>
        RunAsync(
            """
            mkfifo member.pem
            fails_with 'not a regular file' ordo certs create --out .
            ORDO_CONTEXT_FILE=member.pem fails_with 'not a regular file' ordo context create local
            test -p member.pem -a "$(echo member.*)" = member.pem
            """
        );

    [Fact]
    public Task Replaced_file_keeps_its_owner_unless_anyone_could_have_created_it() =>
        RunAsRootAsync(
            """
            ordo certs create --out .
            chown 12:34 member.key
            chmod 640 member.key
            ordo certs create --out .
            test "$(stat -c '%u %g %a' member.key)" = '12 34 640'
            chmod 1777 .
            fails_with 'another user' ordo backup member.key
            """
        );

    [Fact]
    public Task Full_disk_leaves_the_old_files_unchanged() =>
        RunAsRootAsync(
            """
            mkdir small
            mount -t tmpfs -o nr_blocks=5 none small # There is space for a new key, but not for its certificate.
            ordo certs create --out small
            before=$(cksum small/*)
            fails_with 'No space left' ordo certs create --out small
            echo > small/.filler
            fails_with 'No space left' ordo backup small/member.pem
            test "$(cksum small/*)" = "$before"
            """
        );

    [Fact]
    public Task Read_only_directory_can_be_read_unless_it_is_locked() =>
        RunAsRootAsync(
            """
            ordo backup first
            ordo restore first --data old --members 1
            cp -r old/member-1 old/without-lock
            rm old/without-lock/lock
            mv first old
            mount --bind -o ro old old
            fails_with 'Nothing was restored' flock old/member-1/lock \
              "$ORDO" cluster recover old/member-1 --data a --accept-data-loss
            ordo cluster recover old/member-1 --data b --accept-data-loss
            ordo cluster recover old/without-lock --data c --accept-data-loss
            ordo wal old/member-1
            ordo backup verify old/first
            restore_to_full_output() { ordo restore old/first --data d > /dev/full; }
            fails_with 'The cluster was restored' restore_to_full_output
            """
        );

    private Task RunAsRootAsync(string script)
    {
        Prerequisite.Require(Environment.IsPrivilegedProcess, "root");
        Prerequisite.RequirePrograms("unshare", "mount", "flock");
        return RunAsync(script, "unshare", "--mount");
    }

    /// <summary>Runs a script in an empty directory. Every command in the script must succeed.</summary>
    private async Task RunAsync(string script, params string[] launcher)
    {
        const string prelude = """
            set -euo pipefail
            trap 'echo "failed: $BASH_COMMAND" >&2' ERR
            ordo() { "$ORDO" "$@"; }
            fails_with() { ! message=$("${@:2}" 2>&1) && echo "$message" >&2 && [[ $message == *"$1"* ]]; }
            """;
        var cluster = await shared.GetClusterAsync();
        using var folder = new TemporaryFolder();
        var environment = new Dictionary<string, string>(cluster.ClientEnvironmentVariables)
        {
            ["ORDO"] = Repository.OrdoExecutablePath,
        };
        string[] command = [.. launcher, "/bin/bash", "-c", $"{prelude}\n{script}"];

        var result = await TestChildProcess.RunAsync(folder.Path, command[0], command[1..], environment);

        Assert.True(result.ExitCode == 0, string.Join('\n', result.ErrorLines));
    }
}
