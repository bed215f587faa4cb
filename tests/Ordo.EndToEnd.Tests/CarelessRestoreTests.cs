using Ordo.Client;

namespace Ordo.EndToEnd.Tests;

/// <summary>Takes a cluster through several disasters, with an operator who makes random mistakes.</summary>
/// <remarks>
/// The operator picks any backup, exports old rows, forgets files, and purges the invoices. After a refusal, the
/// operator does what the message says, but never accepts a risk. A number that no file and no readable data has is
/// forgotten by the test too.
/// </remarks>
[Part(TestPart.Seeds, TestTier.Integration)]
public sealed class CarelessRestoreTests
{
    private const int DisasterCount = 3;

    [Fact]
    public async Task Careless_operator_is_refused_or_repeats_no_number_that_Ordo_could_know()
    {
        var seed = TestSeed.Get();
        var random = new Random(seed);
        for (var round = 0; round < TestRun.ChooseCount(usual: 1, exhaustive: 12); round++)
        {
            await using var member = await RetiringMember.StartAsync();
            await new Scenario(member, random, $"Seed {seed}, round {round}").RunAsync();
        }
    }

    private sealed record Issue(string Sequence, string Number, long Id, string Key)
    {
        public bool IsVoid { get; init; }

        public string Row => $"{Sequence},{Number}";
    }

    /// <summary>A backup or a retired directory, and the numbers that its state lists.</summary>
    private sealed record Copy(string Path, List<Issue> Issues, bool IsPurged = false);

    private sealed class Scenario(RetiringMember member, Random random, string description)
    {
        private const string Invoices = "invoices";
        private const string Event = "event";

        private static readonly string[] Names = [Invoices, "orders", Event];

        private readonly List<Copy> _backups = [];
        private readonly List<Copy> _retired = [];
        private readonly List<string> _steps = [];

        /// <summary>The numbers that must never be issued for another key.</summary>
        private readonly HashSet<Issue> _known = [];

        private readonly List<Issue> _documents = [];
        private List<Issue> _clusterIssues = [];
        private int _keyCount;

        private static CancellationToken Token => TestContext.Current.CancellationToken;

        public async Task RunAsync()
        {
            await RunAsync($"seq create {Invoices} --format INV-{{id}}");
            await WorkAsync();
            await BackUpAsync();
            for (var disaster = 1; disaster <= DisasterCount; disaster++)
            {
                await WorkAsync();
                var hasNewBackup = random.Next(2) == 0;
                if (hasNewBackup)
                {
                    await BackUpAsync();
                    await WorkAsync();
                }

                var purges = hasNewBackup && random.Next(2) == 0;
                await RecoverAsync($"newer-{disaster}.json", $"voids-{disaster}.json", purges);
                await RetryKeysAsync();
            }

            await WorkAsync();
        }

        private async Task BackUpAsync() => _backups.Add(new Copy(await member.BackUpAsync(), [.. _clusterIssues]));

        /// <summary>
        /// Issues numbers, voids invoices, and deletes the event. It is created again as its error says.
        /// </summary>
        private async Task WorkAsync()
        {
            await using var client = TestClient.Create(member.Http.ApiAddress);
            foreach (var name in Names.Append(Invoices))
            {
                var issue = await IssueAsync(client, name, $"key-{++_keyCount}");
                if (issue is null)
                {
                    continue;
                }

                if (name == Invoices && random.Next(2) == 0)
                {
                    await client.GetSequence(name).VoidNumberAsync(issue.Number, "jam", Token);
                    issue = issue with { IsVoid = true };
                }

                Record(issue);
            }

            if (random.Next(2) == 0 && await client.GetSequence(Event).GetAsync(cancellationToken: Token) is not null)
            {
                await client.GetSequence(Event).DeleteAsync(cancellationToken: Token);
                _steps.Add("delete the event");
            }
        }

        private void Record(Issue issue)
        {
            _known.Add(issue);
            _clusterIssues.Add(issue);
            if (!issue.IsVoid)
            {
                _documents.Add(issue);
            }
        }

        /// <summary>Returns null if the sequence must stay deleted, or the key's number is void.</summary>
        private async Task<Issue?> IssueAsync(OrdoClient client, string name, string key)
        {
            var sequence = client.GetSequence(name);
            try
            {
                var id =
                    name == Invoices
                        ? (await sequence.NextNumberAsync(new DateOnly(2026, 1, 1), key, cancellationToken: Token)).Id
                        : await sequence.NextAsync(key, Token);
                var issue = new Issue(name, name == Invoices ? $"INV-{id}" : $"{id}", id, key);
                _steps.Add($"{key}: {issue.Row}");
                Check(!_known.Any(other => other.Row == issue.Row && other.Key != key), $"{issue.Row} was repeated");
                return issue;
            }
            catch (OrdoRejectedException error)
                when (error.ErrorCode is OrdoErrorCode.SequenceDeleted or OrdoErrorCode.NumberVoided)
            {
                if (error.Message.Split("with the start ") is not [_, var rest])
                {
                    return null;
                }

                await sequence.CreateAsync(
                    new SequenceOptions { Start = long.Parse(rest.Split(' ')[0], provider: null) },
                    Token
                );
                return await IssueAsync(client, name, key);
            }
        }

        private async Task RetryKeysAsync()
        {
            await using var client = TestClient.Create(member.Http.ApiAddress);
            foreach (var earlier in _clusterIssues.FindAll(issue => issue.Sequence == Invoices))
            {
                var retried = await IssueAsync(client, Invoices, earlier.Key);
                Check(retried is null || retried.Id == earlier.Id, $"{earlier.Key} got a second number");
            }
        }

        private async Task RecoverAsync(string newerFile, string voidsFile, bool purges)
        {
            List<Issue> exported = random.Next(3) == 0 ? [.. _clusterIssues] : [];
            if (exported.Count > 0)
            {
                await RunAsync($"seq export-voids {voidsFile}");
            }

            if (purges)
            {
                await using var client = TestClient.Create(member.Http.ApiAddress);
                await client.GetSequence(Invoices).ClosePeriodAsync("all", Token);
                await RunAsync($"seq delete {Invoices} --purge --yes");
            }

            var retired = new Copy(await member.RetireAsync(), _clusterIssues, purges);
            if (random.Next(2) == 0)
            {
                _retired.Add(retired);
            }
            else
            {
                Directory.Delete(retired.Path, recursive: true);
                _steps.Add("lose the data");
            }

            var source = await RestoreAsync(newerFile);
            _clusterIssues = [.. source.Issues];
            await member.StartMemberAsync();
            var rows = await ResumeAsync(source, exported.Count > 0 ? $"--voids {voidsFile}" : "", newerFile);

            var evidence = _backups.Concat(_retired).SelectMany(copy => copy.Issues).Concat(rows).Concat(exported);
            _known.IntersectWith(evidence);
            _documents.RemoveAll(issue => !_known.Contains(issue));
        }

        /// <summary>
        /// Tries a random backup. If its keys could conflict, tries the later ones and then the data.
        /// </summary>
        private async Task<Copy> RestoreAsync(string newerFile)
        {
            var intact = _retired.Where(copy => !copy.IsPurged);
            foreach (var copy in _backups.Skip(random.Next(_backups.Count)).Concat(intact))
            {
                var command = _retired.Contains(copy)
                    ? $"cluster recover {copy.Path} --accept-data-loss"
                    : $"restore {copy.Path}";
                var result = await TryAsync($"{command} --config ordo.json");
                if (
                    result.ExitCode != 0
                    && !result.ErrorLines[^1].Contains("idempotency keys", StringComparison.Ordinal)
                )
                {
                    result = await TryAsync($"{command} --config ordo.json --export-newer {newerFile}");
                }

                if (result.ExitCode == 0)
                {
                    return copy;
                }
            }

            Check(false, "every recovery was refused");
            return null!;
        }

        /// <summary>
        /// Resumes with an old export, and corrects what is refused. Returns the rows that were accepted.
        /// </summary>
        private async Task<List<Issue>> ResumeAsync(Copy source, string options, string newerFile)
        {
            var rows = _documents[..random.Next(1, _documents.Count + 1)];
            var result = await TryResumeAsync(rows, options);
            if (File.Exists(member.GetPath(newerFile)))
            {
                Check(result.ExitCode != 0, "the resume did not need the newer numbers");
                options += $" --voids {newerFile}";
                result = await TryResumeAsync(rows, options);
            }

            var lacksDocuments = GetLastInvoice(rows) < GetLastInvoice(source.Issues);
            var isIncomplete = result.ErrorLines.Any(line => line.Contains("is not void", StringComparison.Ordinal));
            Check(isIncomplete || !lacksDocuments, "an export that ends before the backup was accepted");
            if (result.ExitCode == 0)
            {
                return rows;
            }

            // The second export is current. It also has the last number, which may have lost its document.
            rows = [.. _documents];
            await using var client = TestClient.Create(member.Http.ApiAddress);
            var invoices = await client.GetSequence(Invoices).GetAsync(cancellationToken: Token);
            result = await TryResumeAsync(
                [.. rows, new Issue(Invoices, invoices!.LastNumber!, invoices.LastId, Key: "")],
                options
            );
            Check(result.ExitCode == 0, $"the corrected resume failed. {result}");
            return rows;

            static long GetLastInvoice(List<Issue> issues) =>
                issues.Where(issue => issue is { Sequence: Invoices, IsVoid: false }).Max(issue => (long?)issue.Id)
                ?? 0;
        }

        private async Task<ProcessResult> TryResumeAsync(List<Issue> rows, string options)
        {
            var result = await member.ResumeAsync(rows.Select(issue => issue.Row), $"--skip 0 {options}");
            _steps.Add($"resume {string.Join(' ', rows.Select(issue => issue.Row))} {options}: {result}");
            return result;
        }

        private async Task<ProcessResult> TryAsync(string command)
        {
            var result = await member.RunAsync(command);
            _steps.Add($"{command}: {result.ExitCode} {string.Join(' ', result.ErrorLines)}");
            return result;
        }

        private async Task RunAsync(string command) =>
            Check((await TryAsync(command)).ExitCode == 0, "a command failed");

        private void Check(bool condition, string problem) =>
            Assert.True(condition, $"{description}: {problem}\n{string.Join('\n', _steps)}");
    }
}
