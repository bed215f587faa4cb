// This file is compiled into every test project.
[assembly: TestFramework(typeof(OrdoTestFramework))]
[assembly: ReportSeedOnFailure]
