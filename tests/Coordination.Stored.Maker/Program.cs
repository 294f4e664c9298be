// Makes the data of a release for tests/Coordination.Compatibility.Tests/Stored; README.md beside this file has the command.
using Coordination.Compatibility.Tests.Stored;

if (args is ["child", var parts, var place, .. var database])
{
    await Child.RunAsync(Enum.Parse<Part>(parts), new Place(place), database);
    return 0;
}
if (args is [RentalSeeds.Mode, var url, var warehouse, var store, .. var broker])
{
    await using var app = await RentalProgram.StartAsync(RentalCases.Release, url, warehouse, store, broker.SingleOrDefault());
    Console.WriteLine(Child.Ready);
    await Task.Delay(Timeout.Infinite);
}
if (args is not [var release, var checkout, var folder])
{
    Console.Error.WriteLine("usage: Coordination.Stored.Maker NAME-OF-RELEASE CHECKOUT FOLDER (make.sh builds and runs it)");
    return 64;
}
Directory.CreateDirectory(folder);
await EmbeddedData.MakeAsync(release, checkout, folder);
await ServerData.MakeAsync(release, checkout, folder);
return 0;
