using Jobs;

var builder = Host.CreateApplicationBuilder(args);
builder.Services.AddOrdoClient();
builder.Services.AddLeaderService<ReportJob>("report-job");
builder.Services.AddTopicConsumer<ArchiveHandler>("reports", "archiver");
await builder.Build().RunAsync();
