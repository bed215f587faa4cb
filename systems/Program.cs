using Ordo.CommandLine;
using Ordo.Systems;

return CommandRunner.ReportFailures(() => CommandRunner.Invoke(SystemsProgram.Parse(args)));
