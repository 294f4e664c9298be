CREATE TABLE "monitor_answer" (
    "subject" TEXT NOT NULL CONSTRAINT "pk_monitor_answer" PRIMARY KEY,
    "actor" TEXT NOT NULL,
    "at" INTEGER NOT NULL
);
