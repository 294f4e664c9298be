ALTER TABLE "run" ADD "stood_until" INTEGER NULL;
